package io.pekkoraft.internal.core.raft.rules.membership;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The identity of a peer (one member of a Raft group), as recorded in its journal. The identity
 * does not change when the peer is restarted with different settings.
 *
 * @param incarnation identifies the life of this peer on its current disk. A peer that loses its
 *     disk gets a new incarnation, which lets the group detect the loss
 * @param group the group that the peer belongs to, or {@link GroupId#NONE} until the peer has
 *     bootstrapped or joined a group
 * @param initialConfiguration the first configuration of the group if this peer is a founding
 *     member (one of the peers with which the group was first started), or {@link
 *     Configuration#NONE} if a leader added the peer later
 * @param formerGroup usually {@link GroupId#NONE}. If this peer has been {@linkplain #forced forced
 *     into a new group}, the value is normally the peer's previous group. If the peer belongs to no
 *     group, and a group has {@linkplain #mismatchReportedBy reported that it knows this peer under
 *     another incarnation}, the value is the reporting group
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
   * Returns the identity of a peer after it has been forced to become the only member of the new
   * group {@code group}. For example, an operator can force this if the previous group has lost its
   * quorum. The peer keeps its incarnation and its data.
   */
  public static PeerIdentity forced(PeerId self, PeerIdentity before, GroupId group) {
    var alone =
        Configuration.of(List.of(self)).withIncarnations(Map.of(self, before.incarnation()));
    return new PeerIdentity(before.incarnation(), group, alone, before.group());
  }

  /**
   * Returns the identity of this peer after {@code group} has reported that it has recorded a
   * different incarnation for the peer. This happens if the peer has lost its disk or was started
   * with another data directory (the directory in which its node stores its data). The returned
   * identity belongs to no group.
   */
  public PeerIdentity mismatchReportedBy(GroupId group) {
    return new PeerIdentity(incarnation, GroupId.NONE, Configuration.NONE, group);
  }

  /**
   * Returns this identity after the peer has learned that its group duplicates {@code original}.
   * The peer takes an incarnation that its own group does not know, so it never votes or leads
   * again. Release 0.4.0 draws the same conclusion from the result.
   */
  public PeerIdentity retiredBy(GroupId original) {
    var unknown = Incarnation.of(~incarnation.value());
    return new PeerIdentity(unknown, group, initialConfiguration, original);
  }

  /** Returns true if this identity results from {@link #retiredBy}. */
  public boolean hasRetired() {
    return !formerGroup.equals(GroupId.NONE)
        && initialConfiguration.incarnations().containsValue(Incarnation.of(~incarnation.value()));
  }

  /** Returns the identity of a peer that has not bootstrapped or joined a group yet. */
  public static PeerIdentity of(Incarnation incarnation) {
    return new PeerIdentity(incarnation, GroupId.NONE, Configuration.NONE);
  }

  public boolean hasGroup() {
    return !group.equals(GroupId.NONE);
  }
}
