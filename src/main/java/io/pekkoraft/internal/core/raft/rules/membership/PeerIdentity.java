package io.pekkoraft.internal.core.raft.rules.membership;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The identity of a peer, as recorded in its journal. It does not change when the peer is restarted
 * with other settings.
 *
 * @param group the group that the peer belongs to; {@link GroupId#NONE} until it has founded or
 *     joined one
 * @param initialConfiguration the first configuration of the group, if this peer is a founder;
 *     {@link Configuration#NONE} for a peer that a leader added later
 * @param formerGroup usually {@link GroupId#NONE}. After an operator has {@linkplain #forced forced
 *     a new group}, it is the peer's previous group. For a peer without a group, it is the group
 *     that has {@linkplain #mismatchReportedBy reported an incarnation mismatch}
 */
public record PeerIdentity(
    Incarnation incarnation,
    GroupId group,
    Configuration initialConfiguration,
    GroupId formerGroup) {
  public PeerIdentity {
    Objects.requireNonNull(incarnation, "incarnation must not be null");
    Objects.requireNonNull(group, "group must not be null; use GroupId.NONE instead");
    Objects.requireNonNull(
        initialConfiguration,
        "initialConfiguration must not be null; use Configuration.NONE instead");
    Objects.requireNonNull(formerGroup, "formerGroup must not be null; use GroupId.NONE instead");
  }

  public PeerIdentity(Incarnation incarnation, GroupId group, Configuration initialConfiguration) {
    this(incarnation, group, initialConfiguration, GroupId.NONE);
  }

  /**
   * Returns the identity of a peer after an operator has made it the only peer of the new group
   * {@code group}. The peer keeps its incarnation and its data.
   */
  public static PeerIdentity forced(PeerId self, PeerIdentity before, GroupId group) {
    var alone =
        Configuration.of(List.of(self)).withIncarnations(Map.of(self, before.incarnation()));
    return new PeerIdentity(before.incarnation(), group, alone, before.group());
  }

  /** Returns the identity of a peer that {@code group} knows under another incarnation. */
  public PeerIdentity mismatchReportedBy(GroupId group) {
    return new PeerIdentity(incarnation, GroupId.NONE, Configuration.NONE, group);
  }

  /** Returns the identity of a peer without a group. */
  public static PeerIdentity of(Incarnation incarnation) {
    return new PeerIdentity(incarnation, GroupId.NONE, Configuration.NONE);
  }

  public boolean hasGroup() {
    return !group.equals(GroupId.NONE);
  }
}
