package io.pekkoraft.internal.core.raft.feature.notification;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.rules.apply.KeyRange;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import io.pekkoraft.protocol.ClientMessage.Poll;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The polls that wait at a peer for new values, sorted by their keys. Finding the polls that a
 * published key concerns takes logarithmic time, so idle subscribers do not slow down commands.
 */
@NullMarked
final class WaitingPolls {
  private final NavigableMap<String, List<Waiting>> byKey = new TreeMap<>();
  private final NavigableMap<String, List<Waiting>> byPrefix = new TreeMap<>();
  private int size;

  /**
   * A poll that found no values.
   *
   * @param position the index up to which the poll has no values, as of when it began to wait
   * @param lastRound the round of the peer's timer in which the poll is answered at the latest
   */
  record Waiting(Poll poll, LogIndex position, long lastRound) {}

  int size() {
    return size;
  }

  void add(Waiting waiting) {
    Keys keys = waiting.poll().keys();
    (keys.exact() ? byKey : byPrefix)
        .computeIfAbsent(keys.key(), _ -> new ArrayList<>())
        .add(waiting);
    size++;
  }

  /** Removes and returns the polls whose keys have a value, even a lost one, in {@code values}. */
  List<Waiting> takeConcerned(List<PublishedValues> values) {
    var taken = new ArrayList<Waiting>();
    for (PublishedValues published : values) {
      for (String key : published.keys()) {
        takeMatching(key, taken);
      }
      if (published.loss().isPresent()) {
        for (KeyRange range : published.loss().get().keys()) {
          takeMatching(range.first(), taken);
          takeAll(byKey.subMap(range.first(), true, range.last(), true), taken);
          takeAll(byPrefix.subMap(range.first(), true, range.last(), true), taken);
        }
      }
    }
    size -= taken.size();
    return taken;
  }

  private void takeMatching(String key, List<Waiting> taken) {
    List<Waiting> exact = byKey.remove(key);
    if (exact != null) {
      taken.addAll(exact);
    }
    // A prefix of the key sorts before the key, and every string between the two starts with that
    // prefix. So all remaining prefixes of the key are also prefixes of its nearest predecessor.
    String candidate = byPrefix.floorKey(key);
    while (candidate != null) {
      int shared = KeyRange.commonPrefixLength(candidate, key);
      if (shared == candidate.length()) {
        taken.addAll(byPrefix.remove(candidate));
      }
      candidate = byPrefix.floorKey(key.substring(0, shared));
    }
  }

  private static void takeAll(SortedMap<String, List<Waiting>> polls, List<Waiting> taken) {
    polls.values().forEach(taken::addAll);
    polls.clear();
  }

  /** Removes and returns the polls that wait no longer than until {@code round}. */
  List<Waiting> takeDue(long round) {
    var taken = new ArrayList<Waiting>();
    for (NavigableMap<String, List<Waiting>> sorted : List.of(byKey, byPrefix)) {
      for (List<Waiting> polls : sorted.values()) {
        polls.stream().filter(it -> it.lastRound() <= round).forEach(taken::add);
        polls.removeIf(it -> it.lastRound() <= round);
      }
      sorted.values().removeIf(List::isEmpty);
    }
    size -= taken.size();
    return taken;
  }

  List<Waiting> takeAll() {
    return takeDue(Long.MAX_VALUE);
  }
}
