package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * A configuration together with its version. A snapshot stores the version as well, because the log
 * entry of the configuration is discarded when the log is compacted.
 *
 * @param version the log index from which the configuration applies; {@link LogIndex#ZERO} for the
 *     initial configuration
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
   * Creates an empty change that is based on this configuration. The leader refuses the change if
   * its own configuration has another version.
   */
  public MembershipChange change() {
    var none = PeerId.setOf();
    return new MembershipChange(none, none, none, version);
  }
}
