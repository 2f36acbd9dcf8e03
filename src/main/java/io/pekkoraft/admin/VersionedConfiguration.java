package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * A {@link Configuration} (the members of a Raft group) together with its version. A snapshot
 * stores the version along with the configuration, because the log entry that contained the
 * configuration is discarded when the log is compacted.
 *
 * @param version the log index from which the configuration applies, or {@link LogIndex#ZERO} for
 *     the initial configuration
 */
@ApiMayChange
public record VersionedConfiguration(LogIndex version, Configuration configuration) {
  /**
   * The initial configuration, which a peer uses until its log or its snapshot contains a
   * configuration.
   */
  public static VersionedConfiguration initial(Configuration configuration) {
    return new VersionedConfiguration(LogIndex.ZERO, configuration);
  }

  /**
   * Creates an empty membership change that is based on this configuration. The leader rejects the
   * change if its own configuration has a different version.
   */
  public MembershipChange change() {
    var none = PeerId.setOf();
    return new MembershipChange(none, none, none, version);
  }
}
