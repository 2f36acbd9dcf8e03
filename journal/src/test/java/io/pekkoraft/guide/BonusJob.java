package io.pekkoraft.guide;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.typed.PersistenceId;

/**
 * The example of stored-data.md: a program that joins the application's cluster, works, and leaves.
 */
final class BonusJob {
  private BonusJob() {}

  static CompletionStage<Done> run(ActorSystem<?> system) {
    Account.init(system); // Without the role, this starts only a proxy.
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    var payments =
        journal
            .currentPersistenceIds()
            .filter(id -> id.startsWith("Account|"))
            .mapAsync(8, id -> payBonus(system, PersistenceId.extractEntityId(id)));
    return RaftStore.get(system)
        .ready()
        .thenCompose(ready -> payments.run(system))
        .whenComplete((done, failure) -> system.terminate());
  }

  static CompletionStage<Account.Balance> payBonus(ActorSystem<?> system, String account) {
    return ClusterSharding.get(system)
        .entityRefFor(Account.KEY, account)
        .askWithStatus(replyTo -> new Account.Deposit(5, replyTo), Duration.ofMinutes(1));
  }
}
