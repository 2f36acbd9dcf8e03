package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.Tickets.Ticket;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Checks that the failover commands report the truth, by comparing their reports with the writes
 * that one cluster has acknowledged and with the data of its successors. A successor is a new
 * cluster that was created from this cluster's data by a restore or by the promotion of a standby.
 * The rules are:
 *
 * <ol>
 *   <li>Two clusters with a common history never both accept writes, unless a command has warned
 *       that they might.
 *   <li>If a command reports no loss, no acknowledged write is lost. Otherwise the command reports
 *       a time, and the successor contains every write that was acknowledged before that time.
 *   <li>If a successor was promoted without loss, data whose erasure had been confirmed appears in
 *       no file of that successor or of its archive.
 *   <li>The fencing tokens and offsets of a successor are higher than those of the former cluster.
 *       Only the values that the former cluster issues after the promotion are exempt, because the
 *       first rule covers them.
 * </ol>
 *
 * <p>Each run of a command is checked separately, so a repeated {@code backup promote} that reports
 * no loss must be correct at the time of the repetition. All times are read from a correct clock.
 */
final class DisasterOracle {
  /** The guide promises that a node which reaches its archive notices a promotion within 30 s. */
  static final Duration SHUT_OUT_DELAY = Duration.ofSeconds(35);

  private final Hosts hosts;
  private final String name;

  /** When each event was acknowledged, here or in a predecessor, by its persistence id. */
  private final Map<String, Instant> events = new LinkedHashMap<>();

  /** When the erasure of each secret was confirmed, here or in a predecessor. */
  private final Map<String, Instant> erasures = new LinkedHashMap<>();

  private final Rising ticketCounts = new Rising("ticket count");
  private final Rising offsets = new Rising("offset");
  private final Rising lockTokens = new Rising("fencing token");
  private final Rising ticketIndexes = new Rising("log index");
  private final Rising ticketTerms = new Rising("term");

  private final List<Failover> failovers = new ArrayList<>();
  private final List<ForcedOpening> forcedOpenings = new ArrayList<>();

  /** Until this time, a host may have been unable to read the archive. */
  private Instant faultsEndAt = Instant.MIN;

  /**
   * What one run of {@code backup promote} or {@code backup restore} has told the operator.
   *
   * @param decidedAt when the ids and the first tokens of the new cluster were chosen
   * @param asOf the command says that the new cluster has the events up to this time
   * @param ticketsAsOf the same for the machine group of the tickets, if the command names a time
   * @param lastOffset the new cluster gets the events up to this offset
   * @param isLossless whether the command says that no acknowledged write is lost
   * @param warnsOfFormer whether it warns that the former cluster may go on accepting writes
   */
  record Report(
      Instant startedAt,
      Instant endedAt,
      Instant decidedAt,
      Instant asOf,
      Optional<Instant> ticketsAsOf,
      long lastOffset,
      boolean isLossless,
      boolean warnsOfFormer) {}

  /**
   * What a successor has before its first write.
   *
   * @param events the persistence ids
   * @param tickets how many tickets were drawn
   * @param files the files of its hosts at their start, and its first base backup
   */
  record Content(Set<String> events, long tickets, Map<String, byte[]> files) {}

  /** A run of {@code ctl open --force}, with which the operator knowingly gives up all standbys. */
  private record ForcedOpening(Instant startedAt, CompletableFuture<Instant> endedAt) {}

  /** Numbers that must be higher in a successor. */
  private final class Rising {
    private final String kind;

    /** The highest number up to each time. */
    private final NavigableMap<Instant, Long> highest = new TreeMap<>();

    private long ofPredecessors;

    Rising(String kind) {
      this.kind = kind;
    }

    void add(long number) {
      if (number <= ofPredecessors) {
        fail(
            "has given out the %s %d, although its predecessor has given out %d"
                .formatted(kind, number, ofPredecessors));
      }
      highest.put(hosts.wallTime(), Math.max(number, before(Instant.MAX)));
    }

    long before(Instant time) {
      var entry = highest.lowerEntry(time);
      return entry == null ? ofPredecessors : entry.getValue();
    }
  }

  DisasterOracle(Hosts hosts, String name) {
    this.hosts = hosts;
    this.name = name;
  }

  private void fail(String problem) {
    hosts.fail("Cluster " + name + " " + problem + ".");
  }

  // What the cluster does.

  void committed(WriteMarker writeMarker) {
    offsets.add(writeMarker.last());
  }

  void appended(String id, Instant sentAt) {
    events.put(id, hosts.wallTime());
    requireMayAccept(sentAt);
  }

  void drew(Ticket ticket, Instant sentAt) {
    ticketCounts.add(ticket.count());
    ticketIndexes.add(ticket.index());
    ticketTerms.add(ticket.term());
    requireMayAccept(sentAt);
  }

  void acquired(long token, Instant sentAt) {
    lockTokens.add(token);
    requireMayAccept(sentAt);
  }

  void erased(String secret) {
    erasures.put(secret, hosts.wallTime());
  }

  void opensByForce(CompletableFuture<?> result) {
    forcedOpenings.add(
        new ForcedOpening(hosts.wallTime(), result.handle((done, failure) -> hosts.wallTime())));
  }

  void expectFaultsUntil(Instant time) {
    faultsEndAt = Collections.max(List.of(faultsEndAt, time));
  }

  /**
   * When the operator began to give up the promotion of a report; empty if it is still in force.
   */
  private Optional<Instant> givenUpAt(Report report) {
    return forcedOpenings.stream()
        .filter(it -> !it.endedAt().getNow(Instant.MAX).isBefore(report.startedAt()))
        .map(ForcedOpening::startedAt)
        .findFirst();
  }

  private void requireMayAccept(Instant sentAt) {
    for (var failover : failovers) {
      for (var report : failover.reports) {
        if (report.warnsOfFormer() || givenUpAt(report).isPresent()) {
          continue;
        }
        var isLate =
            report.isLossless()
                ? sentAt.isAfter(report.endedAt())
                : sentAt
                    .minus(SHUT_OUT_DELAY)
                    .isAfter(Collections.max(List.of(report.endedAt(), faultsEndAt)));
        if (isLate) {
          fail(
              "accepts writes, although the promotion of "
                  + failover.standby
                  + " has shut it out: "
                  + report);
        }
      }
    }
  }

  // What the commands say.

  /** The entity whose event was the last to be acknowledged before a time. */
  Optional<String> lastEntityBefore(Instant time) {
    return events.keySet().stream()
        .filter(id -> events.get(id).isBefore(time))
        .reduce((earlier, later) -> later);
  }

  /** Begins to judge the commands for one standby or restore of this cluster. */
  Failover watch(String standby) {
    failovers.add(new Failover(standby));
    return failovers.get(failovers.size() - 1);
  }

  /**
   * The reports about one standby or restore, and the cluster that has started on its directories.
   */
  final class Failover {
    private final String standby;
    private final List<Report> reports = new ArrayList<>();
    private Optional<Content> content = Optional.empty();

    private Failover(String standby) {
      this.standby = standby;
    }

    boolean hasReport() {
      return !reports.isEmpty();
    }

    Report lastReport() {
      return reports.get(reports.size() - 1);
    }

    void reported(Report report) {
      reports.add(report);
      if (report.isLossless()) {
        var written = offsets.before(completeUntil(report));
        if (written > Math.max(report.lastOffset(), offsets.ofPredecessors)) {
          fail(
              "has written up to offset %d, but the promotion of %s reports no loss: %s"
                  .formatted(written, standby, report));
        }
        failovers.stream()
            .filter(other -> other != this && other.isUnwarned() && isUnwarned())
            .forEach(other ->
                fail(
                    "has the two successors %s and %s, and neither promotion has warned of that"
                        .formatted(other.standby, standby)));
      }
      content.ifPresent(it -> check(report, it));
    }

    /** Whether this standby is promoted, and no report has hinted at another cluster's writes. */
    private boolean isUnwarned() {
      return hasReport()
          && givenUpAt(lastReport()).isEmpty()
          && reports.stream().allMatch(Report::isLossless);
    }

    /** The successor must have all events that were acknowledged before this time. */
    private Instant completeUntil(Report report) {
      return report.isLossless()
          ? Collections.min(List.of(report.endedAt(), givenUpAt(report).orElse(Instant.MAX)))
          : report.asOf();
    }

    /** Call it before the hosts of the successor start. */
    void isSucceededBy(DisasterOracle successor) {
      var time = lastReport().decidedAt();
      successor.offsets.ofPredecessors = offsets.before(time);
      successor.lockTokens.ofPredecessors = lockTokens.before(time);
      successor.ticketIndexes.ofPredecessors = ticketIndexes.before(time);
      successor.ticketTerms.ofPredecessors = ticketTerms.before(time);
    }

    /** Checks a successor, which from now on must keep what it has taken over. */
    void started(DisasterOracle successor, Content found) {
      content = Optional.of(found);
      var report = lastReport();
      check(report, found);
      events.forEach((id, time) -> {
        if (found.events().contains(id)) {
          successor.events.put(id, time);
        }
      });
      successor.ticketCounts.ofPredecessors = found.tickets();
      erasedFor(report).forEach(secret -> successor.erasures.put(secret, erasures.get(secret)));
    }

    private List<String> erasedFor(Report report) {
      return erasures.keySet().stream()
          .filter(
              secret -> report.isLossless() && erasures.get(secret).isBefore(report.decidedAt()))
          .toList();
    }

    private void check(Report report, Content found) {
      var until = completeUntil(report);
      var missing =
          events.keySet().stream()
              .filter(id -> events.get(id).isBefore(until) && !found.events().contains(id))
              .toList();
      if (!missing.isEmpty()) {
        fail(
            "has acknowledged %d events that the successor from %s lacks, the first at %s: %s"
                .formatted(missing.size(), standby, events.get(missing.get(0)), report));
      }
      long drawn =
          (report.isLossless() ? Optional.of(until) : report.ticketsAsOf())
              .map(ticketCounts::before)
              .orElse(0L);
      if (found.tickets() < drawn) {
        fail(
            "has acknowledged %d tickets, but the successor from %s has %d: %s"
                .formatted(drawn, standby, found.tickets(), report));
      }
      for (var secret : erasedFor(report)) {
        found
            .files()
            .forEach((file, bytes) -> {
              if (new String(bytes, ISO_8859_1).contains(secret)) {
                fail(
                    "has erased \"%s\", but the successor from %s has it in %s"
                        .formatted(secret, standby, file));
              }
            });
      }
    }
  }
}
