package stacks.check;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Tries states that are written in Scala or Kotlin. Each must either survive a snapshot, or be
 * rejected when its group is spawned, with advice for that language.
 */
public final class StateIdioms implements AutoCloseable {
  private final String language;
  private final ActorSystem<?> system;
  private int groups;

  public StateIdioms(String language, String settings) {
    this.language = language;
    var config = ConfigFactory.parseString(settings + "\npekko-raft.temporary-data-dir = on");
    this.system =
        ActorSystem.create(
            Behaviors.empty(),
            "idioms",
            config.withFallback(ConfigFactory.defaultReference()).resolve());
  }

  public void survives(Object state) {
    spawn(state);
    var format = SnapshotFormat.serialized(SerializationExtension.get(system));
    try {
      var written = new ByteArrayOutputStream();
      format.write(state, written);
      var read = format.read(new ByteArrayInputStream(written.toByteArray()));
      Scenario.expect("the state that was read", state, read);
      Scenario.expect("the order in the state", state.toString(), read.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    System.out.println("survives: " + state);
  }

  /** For an idiom whose fate depends on the version of Jackson. */
  public void survivesOrIsRejected(Object state, String property) {
    try {
      survives(state);
    } catch (IllegalArgumentException rejection) {
      var message = rejection.getMessage();
      System.out.println("rejected: " + message);
      var path = state.getClass().getSimpleName() + "." + property;
      Scenario.expect("the property in the error", true, message.contains(path));
      Scenario.expect("advice for " + language, true, message.contains("In " + language));
    }
  }

  private void spawn(Object state) {
    RaftGroup.spawn(system, "group" + groups++, PeerId.setOf("p1"), () -> new Constant(state));
  }

  @Override
  public void close() {
    system.terminate();
  }

  private static final class Constant extends StateMachine<Object> {
    private final Object state;

    Constant(Object state) {
      this.state = state;
    }

    @Override
    public Object emptyState() {
      return state;
    }

    @Override
    public CommandHandler<Object> commandHandler() {
      return newCommandHandlerBuilder().build();
    }
  }
}
