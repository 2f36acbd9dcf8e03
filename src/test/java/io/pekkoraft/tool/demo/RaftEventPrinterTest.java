package io.pekkoraft.tool.demo;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tool.demo.RaftEventPrinter.Begin;
import io.pekkoraft.tool.demo.RaftEventPrinter.Received;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RaftEventPrinterTest {
  private static final int MAX_STASHED = 1000;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  @Test
  @DisplayName(
      "the first 1000 lines that arrive before Begin are printed after it, and further ones are"
          + " dropped")
  void stashesLinesUntilBegin() {
    var console = kit.createTestProbe(String.class);
    var printer =
        kit.spawn(RaftEventPrinter.create(console.getRef()::tell, event -> Optional.empty()));
    // Events without a line must not fill the stash.
    for (var i = 0; i < MAX_STASHED + 1; i++) {
      printer.tell(new Received(Optional.empty()));
    }
    for (var i = 0; i < MAX_STASHED + 1; i++) {
      printer.tell(new Received(Optional.of("early")));
    }

    printer.tell(new Begin());
    printer.tell(new Received(Optional.of("late")));

    for (var i = 0; i < MAX_STASHED; i++) {
      console.expectMessage("early");
    }
    console.expectMessage("late");
  }
}
