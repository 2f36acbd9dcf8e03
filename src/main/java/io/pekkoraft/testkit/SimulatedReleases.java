package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * The format versions that the simulated nodes report, for scenarios of upgrades. Every peer runs
 * the current code, so a scenario checks with {@link #marker} that an old release could read a
 * disk.
 */
final class SimulatedReleases {
  private final Map<PeerId, Integer> supported = new TreeMap<>();
  private final Map<PeerId, Integer> markers = new TreeMap<>();
  private OptionalInt ofPlacement = OptionalInt.empty();

  /** Makes a node report a release whose newest format version is {@code newest}. */
  void install(PeerId node, int newest) {
    supported.put(node, newest);
  }

  /** Records that a node has data of the given version, in any group. */
  void mark(PeerId node, int version) {
    markers.merge(node, version, Math::max);
  }

  /** Lets a placement that has activated {@code version} manage the group. */
  void activateInPlacement(int version) {
    ofPlacement = OptionalInt.of(version);
  }

  int supportedBy(PeerId node) {
    return supported.getOrDefault(node, FormatVersions.SUPPORTED.newest());
  }

  /** Returns the newest version of any data on a node, or 0 if the node has no data. */
  int marker(PeerId node) {
    return markers.getOrDefault(node, 0);
  }

  NodeUpgrade of(PeerId node) {
    return new NodeUpgrade() {
      @Override
      public OptionalInt ofPlacement() {
        return ofPlacement;
      }

      @Override
      public OptionalInt forNewGroup(PeerId member) {
        return OptionalInt.of(markers.getOrDefault(member, supportedBy(member)));
      }

      @Override
      public void holds(int version) {
        mark(node, version);
      }
    };
  }
}
