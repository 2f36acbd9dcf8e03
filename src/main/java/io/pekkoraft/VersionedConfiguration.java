package io.pekkoraft;

/**
 * A configuration together with its version. A snapshot contains both, because it replaces the log
 * entry that defines the version.
 *
 * @param version the log index from which the configuration applies; {@link LogIndex#ZERO} for the
 *     first one
 */
public record VersionedConfiguration(LogIndex version, Configuration configuration) {
  /** The initial configuration of a peer whose log and snapshot contain none. */
  public static VersionedConfiguration bootstrap(Configuration configuration) {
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
