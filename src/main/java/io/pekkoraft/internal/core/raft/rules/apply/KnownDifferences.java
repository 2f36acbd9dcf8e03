package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the log has recorded about states that differ, since the last repair.
 *
 * @param outvoted the peers that were found outside an agreeing majority. All peers have the same
 *     list, so the difference stays known while an outvoted peer is down
 * @param own present if this state must not be served
 */
public record KnownDifferences(List<Outvoted> outvoted, Optional<StateQuarantine> own) {
  public static final KnownDifferences NONE = new KnownDifferences(List.of(), Optional.empty());

  public record Outvoted(PeerId peer, LogIndex equalAt, LogIndex differentAt) {}

  public boolean isOutvoted(PeerId peer) {
    return outvoted.stream().anyMatch(it -> it.peer().equals(peer));
  }

  /** Adds a later finding. The earliest one about each peer is kept. */
  public KnownDifferences plus(List<Outvoted> peers, Optional<StateQuarantine> quarantine) {
    var added = peers.stream().filter(it -> !isOutvoted(it.peer()));
    return new KnownDifferences(
        Stream.concat(outvoted.stream(), added).toList(), own.or(() -> quarantine));
  }
}
