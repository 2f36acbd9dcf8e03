package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import java.util.List;

/** The peers that a node can send requests to. Thread-safe. */
public interface PeerLinks {
  /** The peers of a group; empty while they are unknown. */
  List<PeerId> peers(int group);

  boolean isReachable(PeerId peer);
}
