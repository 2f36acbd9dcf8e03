package io.pekkoraft.internal.core.common.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.ContextKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.NonPersistentRepr;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.journal.WriteEventAdapter;
import org.apache.pekko.testkit.CallingThreadDispatcher;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

class DirectJournalTest {
  private static final RuntimeException ERROR = new IllegalStateException("on purpose");
  private static final Error NON_FATAL = new AssertionError("on purpose");
  private static final CompletableFuture<Void> RELEASE = new CompletableFuture<>();
  private static final int INSTANCE = 7;
  private static final Object SUCCESSFUL = JournalProtocol.WriteMessagesSuccessful$.MODULE$;
  private static final PersistentEnvelope DEFER = new NonPersistentRepr("deferred", null);
  private static final Object DEFERRED =
      new JournalProtocol.LoopMessageSuccess("deferred", INSTANCE);

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  direct.class = "%s"
                  direct.event-adapters.failing = "%s"
                  direct.event-adapter-bindings { "java.lang.Integer" = failing }
                  """
                      .formatted(ScriptedJournal.class.getName(), FailingAdapter.class.getName()))
              .withFallback(ConfigFactory.load()));

  /** Does what the first event of each write says. */
  static final class ScriptedJournal extends DirectJournal {
    static volatile ScriptedJournal instance;
    final CompletableFuture<Void> remoteReply = new CompletableFuture<>();
    final List<String> replays = new CopyOnWriteArrayList<>();

    ScriptedJournal() {
      instance = this;
    }

    @Override
    protected CompletionStage<List<Optional<Exception>>> write(List<AtomicWrite> writes) {
      var rejections = new ArrayList<Optional<Exception>>();
      for (var write : writes) {
        switch ((String) write.payload().head().payload()) {
          case "throw" -> throw ERROR;
          case "fail" -> {
            return CompletableFuture.failedFuture(ERROR).thenApply(never -> rejections);
          }
          case "assert" -> throw NON_FATAL;
          case "wait" -> {
            return RELEASE.thenApply(released -> List.of(Optional.empty()));
          }
          case "remote" -> {
            return remoteReply.thenApply(replied -> List.of(Optional.empty()));
          }
          case "reject" -> rejections.add(Optional.of(ERROR));
          default -> rejections.add(Optional.empty());
        }
      }
      return CompletableFuture.completedFuture(rejections);
    }

    @Override
    protected CompletionStage<?> onRejected(List<AtomicWrite> writes) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    protected Future<Void> deleteMessagesTo(String id, long to) {
      throw ERROR;
    }

    @Override
    protected Future<Void> replayMessages(
        String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
      replays.add(from + " to " + to);
      return Future.successful(null);
    }

    @Override
    protected Future<Long> readHighestSequenceNr(String id, long from) {
      return Future.successful(2500L);
    }
  }

  static final class FailingAdapter implements WriteEventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      if (event.equals(2)) {
        throw NON_FATAL;
      }
      throw ERROR;
    }
  }

  private static PersistentRepr event(Object payload) {
    return PersistentRepr.apply(payload, 1, "id", "", false, null, "writer");
  }

  private static AtomicWrite write(Object... payloads) {
    var events = Stream.of(payloads).map(DirectJournalTest::event).toList();
    return new AtomicWrite(CollectionConverters.asScala(events).toList());
  }

  private static void assertReplies(List<PersistentEnvelope> request, Object... replies) {
    var actor = KIT.createTestProbe();
    send(actor, request);
    assertThat(actor.receiveSeveralMessages(replies.length)).containsExactly(replies);
  }

  private static void send(TestProbe<Object> actor, List<PersistentEnvelope> request) {
    Persistence.get(KIT.system())
        .journalFor("direct", ConfigFactory.empty())
        .tell(
            new JournalProtocol.WriteMessages(
                CollectionConverters.asScala(request).toList(),
                Adapter.toClassic(actor.getRef()),
                INSTANCE),
            null);
  }

  @Test
  @DisplayName("each event and each deferred handler gets its own reply, in order")
  void repliesInOrder() {
    assertReplies(List.of(DEFER), SUCCESSFUL, DEFERRED);
    assertReplies(
        List.of(write("a", "b"), DEFER, write("reject"), write("c")),
        SUCCESSFUL,
        new JournalProtocol.WriteMessageSuccess(event("a"), INSTANCE),
        new JournalProtocol.WriteMessageSuccess(event("b"), INSTANCE),
        DEFERRED,
        new JournalProtocol.WriteMessageRejected(event("reject"), ERROR, INSTANCE),
        new JournalProtocol.WriteMessageSuccess(event("c"), INSTANCE));
  }

  @Test
  @DisplayName("a failure of the plugin fails all writes of the request, with its cause")
  void failure() {
    for (var how : List.of("fail", "throw")) {
      assertReplies(
          List.of(write("a"), write(how), DEFER),
          new JournalProtocol.WriteMessagesFailed(ERROR, 2),
          new JournalProtocol.WriteMessageFailure(event("a"), ERROR, INSTANCE),
          new JournalProtocol.WriteMessageFailure(event(how), ERROR, INSTANCE),
          DEFERRED);
    }
  }

  @Test
  @DisplayName("a failure of an event adapter rejects all writes of the request")
  void adapter() {
    assertReplies(
        List.of(write("a"), write(1)),
        SUCCESSFUL,
        new JournalProtocol.WriteMessageRejected(event("a"), ERROR, INSTANCE),
        new JournalProtocol.WriteMessageRejected(event(1), ERROR, INSTANCE));
  }

  @Test
  @DisplayName("an error that Pekko takes for non-fatal is answered like an exception")
  void nonFatalError() {
    assertReplies(
        List.of(write(2)),
        SUCCESSFUL,
        new JournalProtocol.WriteMessageRejected(event(2), NON_FATAL, INSTANCE));
    assertReplies(
        List.of(write("assert")),
        new JournalProtocol.WriteMessagesFailed(NON_FATAL, 1),
        new JournalProtocol.WriteMessageFailure(event("assert"), NON_FATAL, INSTANCE));
  }

  @Test
  @DisplayName("a request is answered after the earlier ones of its actor, and waits for no other")
  void orderOfOneActor() {
    var actor = KIT.createTestProbe();
    send(actor, List.of(write("wait")));
    send(actor, List.of(DEFER));
    assertReplies(List.of(DEFER), SUCCESSFUL, DEFERRED);

    RELEASE.complete(null);

    assertThat(actor.receiveSeveralMessages(4))
        .containsExactly(
            SUCCESSFUL,
            new JournalProtocol.WriteMessageSuccess(event("wait"), INSTANCE),
            SUCCESSFUL,
            DEFERRED);
  }

  @Test
  @DisplayName("a long recovery is one replay, so that the plugin can notice a deletion during it")
  void singleReplay() {
    var recovered = KIT.<Long>createTestProbe();
    class Recovering extends AbstractPersistentActor {
      @Override
      public String persistenceId() {
        return "id";
      }

      @Override
      public String journalPluginId() {
        return "direct";
      }

      @Override
      public Receive createReceiveRecover() {
        return PortableReceive.builder()
            .match(RecoveryCompleted.class, completed -> recovered.ref().tell(lastSequenceNr()))
            .build();
      }

      @Override
      public Receive createReceive() {
        return emptyBehavior();
      }
    }

    ((ExtendedActorSystem) KIT.system().classicSystem())
        .systemActorOf(PortableActors.props(Recovering.class, Recovering::new), "recovering");

    recovered.expectMessage(2500L);
    assertThat(ScriptedJournal.instance.replays).containsExactly("1 to 2500");
  }

  @Test
  @DisplayName("a reply is sent in the trace of its request, not in that of the completing thread")
  void traceContext() {
    var user = ContextKey.<String>named("user");
    var seen = KIT.<String>createTestProbe();
    var actor =
        KIT.spawn(
            Behaviors.receiveMessage(reply -> {
              seen.ref().tell("" + Context.current().get(user));
              return Behaviors.same();
            }),
            DispatcherSelector.fromConfig(CallingThreadDispatcher.Id()));
    assertReplies(List.of(DEFER), SUCCESSFUL, DEFERRED); // Starts the journal.
    var journal = ScriptedJournal.instance;
    var request =
        new JournalProtocol.WriteMessages(
            CollectionConverters.asScala(List.<PersistentEnvelope>of(write("remote"))).toList(),
            Adapter.toClassic(actor),
            INSTANCE);

    // The agent would handle the message in the context of its sender.
    Context.root().with(user, "ann").wrap(() -> journal.aroundReceive(null, request)).run();
    Context.root().with(user, "bob").wrapConsumer(journal.remoteReply::complete).accept(null);

    assertThat(seen.receiveSeveralMessages(2)).containsOnly("ann");
  }
}
