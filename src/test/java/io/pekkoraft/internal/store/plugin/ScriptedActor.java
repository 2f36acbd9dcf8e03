package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;
import org.apache.pekko.persistence.journal.Tagged;

/**
 * A classic persistent actor that recovers, performs one step that the test supplies, and then
 * stops. When it stops, it reports everything that it has seen: the snapshot, the events and the
 * result of the step.
 */
public class ScriptedActor extends AbstractPersistentActor {
  /** Reads an event as its words: none, one or several. */
  public static final class Words implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.create(
          Stream.of(((String) event).split(" ")).filter(word -> !word.isEmpty()).toArray());
    }
  }

  private final String id;
  private final Recovery recovery;
  private final Consumer<ScriptedActor> step;
  private final CompletableFuture<List<String>> report;
  private final List<String> seen = new ArrayList<>();

  public ScriptedActor(
      String id,
      Recovery recovery,
      Consumer<ScriptedActor> step,
      CompletableFuture<List<String>> report) {
    this.id = id;
    this.recovery = recovery;
    this.step = step;
    this.report = report;
  }

  /** Runs an actor, and returns its report. */
  public static List<String> run(
      ActorSystem<?> system, String id, Recovery recovery, Consumer<ScriptedActor> step)
      throws Exception {
    return await(start(system, report -> new ScriptedActor(id, recovery, step, report)));
  }

  public static CompletableFuture<List<String>> start(
      ActorSystem<?> system, Function<CompletableFuture<List<String>>, ScriptedActor> create) {
    var report = new CompletableFuture<List<String>>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            Props.create(ScriptedActor.class, () -> create.apply(report)),
            UUID.randomUUID().toString());
    return report;
  }

  @Override
  public String persistenceId() {
    return id;
  }

  @Override
  public Recovery recovery() {
    return recovery;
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
        .matchAny(result -> {
          see(result.getClass().getSimpleName());
          getContext().stop(getSelf());
        })
        .build();
  }

  @Override
  public void postStop() throws Exception {
    super.postStop();
    report.complete(seen);
  }

  public void write(List<Tagged> events) {
    persistAll(events, event -> see(event.payload()));
    finish();
  }

  public void finish() {
    getSelf().tell(Done.done(), getSelf());
  }

  private void see(Object value) {
    seen.add(
        lastSequenceNr() + ":" + (value instanceof byte[] bytes ? Arrays.hashCode(bytes) : value));
  }
}
