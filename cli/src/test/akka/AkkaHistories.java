import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.persistence.AbstractPersistentActorWithAtLeastOnceDelivery;
import akka.persistence.DeleteMessagesSuccess;
import akka.persistence.RecoveryCompleted;
import akka.persistence.SaveSnapshotSuccess;
import akka.persistence.SnapshotOffer;
import akka.persistence.fsm.PersistentFSM;
import akka.persistence.journal.Tagged;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentEventsByTagQuery;
import akka.stream.javadsl.Sink;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import scala.Option;

/**
 * Lets Akka 2.6 write random histories with its JDBC or Cassandra plugin, and reports what Akka
 * reads back. The tests run this file in a JVM of its own, because those plugins clash with
 * Pekko's.
 *
 * <p>Each argument is a directory with the file {@code settings}. It gets the file {@code report}.
 */
public class AkkaHistories {
  private static final List<String> IDS = List.of("a", "b", "Cart|1", "deliveries", "machine");

  public static void main(String[] directories) {
    try {
      for (var i = 0; i < directories.length; i++) {
        var settings = ConfigFactory.parseFile(Path.of(directories[i], "settings").toFile());
        var system =
            ActorSystem.create(
                "old", settings.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve());
        write(system, new Random(i));
        Files.write(Path.of(directories[i], "report"), read(system));
        system.terminate();
      }
    } catch (Throwable e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void write(ActorSystem system, Random random) throws Exception {
    for (var step = 0; step < 30; step++) {
      var value = "value" + step;
      var tags =
          List.of(Set.of("red"), Set.of("blue"), Set.of("red", "blue")).get(random.nextInt(3));
      var id = IDS.get(random.nextInt(3));
      switch (random.nextInt(6)) {
        case 0 -> run(system, id, it -> it.saveSnapshot(value));
        case 1 ->
            run(system, id, it -> it.deleteMessages(random.nextLong(it.lastSequenceNr() + 1)));
        default -> run(system, id, it -> it.write(new Tagged(value, tags)));
      }
    }
    run(system, "deliveries", it -> it.saveSnapshot(it.getDeliverySnapshot()));
    run(
        system,
        "machine",
        it -> it.write(new PersistentFSM.StateChangeEvent("paid", Option.empty())));
  }

  private static List<String> read(ActorSystem system) throws Exception {
    var lines = new ArrayList<String>();
    for (var id : IDS) {
      lines.add("id " + id + " " + run(system, id, Entity::stop));
    }
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(
                CurrentEventsByTagQuery.class,
                System.getProperty("read-journal", "jdbc-read-journal"));
    for (var tag : List.of("red", "blue")) {
      var events =
          journal
              .currentEventsByTag(tag, Offset.noOffset())
              .map(it -> it.offset() + ":" + it.event())
              .runWith(Sink.seq(), system);
      lines.add("tag " + tag + " " + events.toCompletableFuture().get(90, TimeUnit.SECONDS));
    }
    return lines;
  }

  private static List<String> run(ActorSystem system, String id, Consumer<Entity> step)
      throws Exception {
    var report = new CompletableFuture<List<String>>();
    system.actorOf(Props.create(Entity.class, () -> new Entity(id, step, report)));
    return report.get(90, TimeUnit.SECONDS);
  }

  /** Recovers, takes one step, and reports its recovery as the tests' ScriptedActor does. */
  public static class Entity extends AbstractPersistentActorWithAtLeastOnceDelivery {
    private final String id;
    private final Consumer<Entity> step;
    private final CompletableFuture<List<String>> report;
    private final List<String> seen = new ArrayList<>();

    Entity(String id, Consumer<Entity> step, CompletableFuture<List<String>> report) {
      this.id = id;
      this.step = step;
      this.report = report;
    }

    @Override
    public String persistenceId() {
      return id;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(SnapshotOffer.class, offer -> see(offer.snapshot()))
          .match(
              RecoveryCompleted.class,
              completed -> {
                see("recovered");
                step.accept(this);
              })
          .matchAny(this::see)
          .build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(SaveSnapshotSuccess.class, saved -> stop())
          .match(DeleteMessagesSuccess.class, deleted -> stop())
          .build();
    }

    void write(Object event) {
      persist(event, stored -> stop());
    }

    void stop() {
      getContext().stop(getSelf());
      report.complete(seen);
    }

    private void see(Object value) {
      seen.add(lastSequenceNr() + ":" + value);
    }
  }
}
