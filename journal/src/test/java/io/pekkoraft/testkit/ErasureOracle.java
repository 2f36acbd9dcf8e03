package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.ops.erasure.NodeErasure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Checks that deleted payloads are erased from the disks within {@code
 * pekko-raft.event-store.erase-within}. After that deadline, no running host may have the payload
 * in a file of its event store or in a record of its event groups' Raft logs. The run also fails if
 * a host reports that an erasure is overdue.
 */
final class ErasureOracle {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final Hosts hosts;
  private final Duration eraseWithin;

  /** The time of each acknowledged deletion, by a text that only the deleted payload had. */
  private final Map<String, Duration> deletions = new LinkedHashMap<>();

  /** No deadline is earlier. */
  private Duration excusedUntil = Duration.ZERO;

  ErasureOracle(Hosts hosts) {
    this.hosts = hosts;
    this.eraseWithin = hosts.settings().getDuration("pekko-raft.event-store.erase-within");
    hosts.later(INTERVAL, this::check);
  }

  void deleted(String secret) {
    deletions.put(secret, hosts.time());
  }

  /** A host that is down or cut off can't erase. */
  void expectFaults() {
    excusedUntil = Duration.ofDays(1);
  }

  /** The hosts now have the whole time for all that they have missed. */
  void faultsHaveEnded() {
    excusedUntil = hosts.time().plus(eraseWithin);
  }

  /** Runs until all deletions so far are checked. */
  void runPastDeadline() {
    hosts.runFor(eraseWithin.plus(INTERVAL.multipliedBy(2)));
  }

  private void check() {
    hosts.later(INTERVAL, this::check);
    if (hosts.time().compareTo(excusedUntil) < 0) {
      return;
    }
    var due = deletions.keySet().stream().filter(this::isDue).toList();
    for (var host : hosts.running()) {
      var places = due.isEmpty() ? Map.<String, String>of() : contentOf(host);
      for (var secret : due) {
        var found = placesWith(secret, places);
        if (!found.isEmpty()) {
          hosts.fail(host + " still has " + secret + " after its deadline, in " + found);
        }
      }
      if (!NodeErasure.get(host.process().system()).overdue().isZero()) {
        hosts.fail(host + " reports that an erasure is overdue");
      }
    }
  }

  private boolean isDue(String secret) {
    return hosts.time().minus(deletions.get(secret)).compareTo(eraseWithin) > 0;
  }

  /** The files and logs of a running host that have a text. */
  List<String> placesWith(String text, Host host) {
    return placesWith(text, contentOf(host));
  }

  /** Each of the texts that a running host has, with the file or log that has it. */
  List<String> placesWithAny(List<String> texts, Host host) {
    var places = contentOf(host);
    return texts.stream()
        .flatMap(text -> placesWith(text, places).stream().map(place -> text + " in " + place))
        .toList();
  }

  private static List<String> placesWith(String text, Map<String, String> places) {
    return places.keySet().stream().filter(name -> places.get(name).contains(text)).toList();
  }

  private Map<String, String> contentOf(Host host) {
    var places = new TreeMap<String, String>();
    SimulatedStore.on(host.disk())
        .files()
        .allFiles()
        .forEach((file, bytes) -> places.put(file.toString(), new String(bytes, ISO_8859_1)));
    var serialization = SerializationExtension.get(host.process().system());
    for (var id : host.disk().persistenceIds()) {
      if (id.startsWith(PeerPersistence.ID_PREFIX + Placement.GROUP_PREFIX)) {
        var log = new StringBuilder();
        host.disk()
            .records(id)
            .forEach(it ->
                log.append(new String(serialization.serialize(it.event()).get(), ISO_8859_1)));
        places.put(id, log.toString());
      }
    }
    return places;
  }
}
