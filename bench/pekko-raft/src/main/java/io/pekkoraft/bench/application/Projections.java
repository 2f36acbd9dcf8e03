package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Account.Deposited;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.ReadJournal;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;

/**
 * Sums the deposits of the tag on a node. It stores no view, which would cost each system the same.
 */
final class Projections {
  private static final Duration LONGEST_CATCH_UP = Duration.ofMinutes(2);

  private final ActorSystem<?> system;
  private final Backend backend;
  private final AtomicLong cents = new AtomicLong();
  private final ConcurrentHistogram delayMillis = new ConcurrentHistogram(3);
  private SharedKillSwitch end;
  private CompletableFuture<Done> following;

  Projections(ActorSystem<?> system, Backend backend) {
    this.system = system;
    this.backend = backend;
  }

  /** Reads the first events of the tag, and returns the nanoseconds that this took. */
  long rebuild(long events) {
    var query = journal(CurrentEventsByTagQuery.class);
    var began = System.nanoTime();
    long sum =
        query
            .currentEventsByTag(Account.TAG, Offset.noOffset())
            .take(events)
            .runFold(0L, (before, envelope) -> before + centsOf(envelope), system)
            .toCompletableFuture()
            .join();
    if (sum != events) {
      throw new IllegalStateException("The rebuild has " + sum + " of " + events + " deposits.");
    }
    return System.nanoTime() - began;
  }

  /** Follows the tag from its present end. */
  void follow() throws SQLException {
    cents.set(0);
    delayMillis.reset();
    end = KillSwitches.shared("projection");
    following =
        journal(EventsByTagQuery.class)
            .eventsByTag(Account.TAG, currentOffset())
            .via(end.flow())
            .runForeach(
                envelope -> {
                  delayMillis.recordValue(
                      Math.max(0, System.currentTimeMillis() - envelope.timestamp()));
                  cents.addAndGet(centsOf(envelope));
                },
                system)
            .toCompletableFuture();
  }

  /** Stops following after that many deposits, and returns their median delay in milliseconds. */
  long catchUp(long deposits) throws InterruptedException {
    var began = System.nanoTime();
    while (cents.get() < deposits
        && !following.isDone()
        && System.nanoTime() - began < LONGEST_CATCH_UP.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
    end.shutdown();
    following.join();
    if (cents.get() < deposits) {
      throw new IllegalStateException(
          "The projection has " + cents + " of " + deposits + " deposits.");
    }
    return delayMillis.getValueAtPercentile(50);
  }

  private Offset currentOffset() throws SQLException {
    if (!backend.isPostgres()) {
      return journal(RaftReadJournal.class).currentOffset().toCompletableFuture().join();
    }
    var url =
        system
            .settings()
            .config()
            .getString("pekko-persistence-jdbc.shared-databases.slick.db.url");
    try (var connection = DriverManager.getConnection(url, "postgres", "")) {
      var last =
          connection.createStatement().executeQuery("select max(ordering) from event_journal");
      last.next();
      return Offset.sequence(last.getLong(1));
    }
  }

  private <T extends ReadJournal> T journal(Class<T> type) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(
            type, backend.isPostgres() ? "jdbc-read-journal" : RaftReadJournal.Identifier());
  }

  private static long centsOf(EventEnvelope envelope) {
    return ((Deposited) envelope.event()).cents();
  }
}
