package io.pekkoraft;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.EventSeq;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/**
 * A simple persistent actor for tests, whose events are texts and whose state is the concatenation
 * of these texts. The actor stops if it fails.
 */
public final class Notebook extends EventSourcedBehavior<Notebook.Write, String, String> {
  public static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** Stores events in upper case, and needs its manifest to read them. */
  public static final EventAdapter<String, String> ADAPTER =
      new EventAdapter<>() {
        @Override
        public String toJournal(String event) {
          return event.toUpperCase(Locale.ROOT);
        }

        @Override
        public String manifest(String event) {
          return "upper";
        }

        @Override
        public EventSeq<String> fromJournal(String stored, String manifest) {
          return EventSeq.single(
              manifest.equals("upper") ? stored.toLowerCase(Locale.ROOT) : stored);
        }
      };

  /** Appends the texts, and replies with the state. A full stop causes a snapshot. */
  public record Write(List<String> texts, ActorRef<String> replyTo) implements CborSerializable {}

  public Notebook(String persistenceId) {
    super(PersistenceId.ofUniqueId(persistenceId));
  }

  public static ActorRef<Write> spawn(ActorSystem<?> system, String persistenceId) {
    return system.systemActorOf(
        new Notebook(persistenceId), UUID.randomUUID().toString(), Props.empty());
  }

  public static CompletionStage<String> write(
      ActorSystem<?> system, ActorRef<Write> notebook, String... texts) {
    return AskPattern.ask(
        notebook, replyTo -> new Write(List.of(texts), replyTo), TIMEOUT, system.scheduler());
  }

  /** Writes through a new incarnation. */
  public static CompletionStage<String> write(
      ActorSystem<?> system, String persistenceId, String... texts) {
    return write(system, spawn(system, persistenceId), texts);
  }

  @Override
  public String emptyState() {
    return "";
  }

  @Override
  public CommandHandler<Write, String, String> commandHandler() {
    return (state, write) ->
        Effect().persist(write.texts()).thenReply(write.replyTo(), text -> text);
  }

  @Override
  public EventHandler<String, String> eventHandler() {
    return String::concat;
  }

  @Override
  public EventAdapter<String, ?> eventAdapter() {
    return ADAPTER;
  }

  @Override
  public Set<String> tagsFor(String event) {
    return Set.of("notes");
  }

  @Override
  public boolean shouldSnapshot(String state, String event, long sequenceNr) {
    return event.equals(".");
  }
}
