package io.pekkoraft.testkit;

import io.pekkoraft.testkit.Ledger.Ref;
import io.pekkoraft.testkit.LedgerHistory.Event;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks the at-least-once projection (the "publisher") of a {@link LedgerLoad}, based on the calls
 * to its handlers and status observers. The projection must receive each deleted event before the
 * store removes it, unless the store is allowed to stop waiting. A run of an instance must not
 * repeat an event whose offset was saved before the run started, regardless of which instance saved
 * it.
 */
final class PublisherOracle {
  static final String NAME = "postings";

  private final Hosts hosts;
  private final LedgerHistory history;
  private final Set<Event> published = new HashSet<>();
  private final Set<Event> saved = new HashSet<>();

  /** The events that were removed while their offset may not have been saved. */
  private final Set<Event> endangered = new HashSet<>();

  /** One instance, from its start on a process. */
  final class Instance {
    private final List<Event> unsaved = new ArrayList<>();

    /** A run reads its offset before it reports its start, but after the end of the last run. */
    private Set<Event> savedBefore = Set.copyOf(saved);

    void published(Ref ref) {
      var event = history.get(ref);
      if (savedBefore.contains(event)) {
        hosts.fail("The publisher has repeated " + event + ", whose offset was saved.");
      }
      if (history.upTo(ref).anyMatch(it -> it != event && awaits(it))) {
        hosts.fail("The publisher has left out an event before " + event + ".");
      }
      published.add(event);
      unsaved.add(event);
    }

    void saved(Ref last) {
      var through = unsaved.subList(0, unsaved.indexOf(history.get(last)) + 1);
      saved.addAll(through);
      through.clear();
    }

    void runEnded() {
      unsaved.clear();
      savedBefore = Set.copyOf(saved);
    }
  }

  PublisherOracle(Hosts hosts, LedgerHistory history) {
    this.hosts = hosts;
    this.history = history;
  }

  void removed(Event event) {
    if (history.mayStopWaitingFor(event)) {
      if (!saved.contains(event)) {
        endangered.add(event);
      }
    } else if (!published.contains(event)) {
      hosts.fail("The publisher still needs " + event + ", which is removed.");
    }
  }

  private boolean awaits(Event event) {
    return !published.contains(event) && !event.isRemoved;
  }

  boolean hasCaughtUp() {
    return history.all().noneMatch(this::awaits);
  }

  boolean mayBeIncomplete() {
    return !endangered.isEmpty();
  }

  boolean lacksRemoved() {
    return !published.containsAll(endangered);
  }
}
