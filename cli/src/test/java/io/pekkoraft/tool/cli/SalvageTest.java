package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class SalvageTest {
  private static final String SNAPSHOT = "take a snapshot";

  @TempDir Path data;
  @TempDir Path temporary;

  record Text(String value) implements CborSerializable {}

  record Append(String word) implements Command<String>, CborSerializable {}

  private static final class Words extends StateMachine<Text> {
    @Override
    public Text emptyState() {
      return new Text("");
    }

    @Override
    public CommandHandler<Text> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Append.class,
              (text, append) -> {
                var longer = (text.value() + " " + append.word()).strip();
                return Effect().persist(new Text(longer)).thenReply(longer);
              })
          .build();
    }

    @Override
    public QueryHandler<Text> queryHandler() {
      return newQueryHandlerBuilder().build();
    }
  }

  @Test
  @DisplayName("a salvage keeps the snapshot and the log up to the damage, and says what is lost")
  void damagedLog() throws Exception {
    append(data, "apple", SNAPSHOT, "banana", "cherry", "damson");
    var segment = data.resolve("0000000000000001.segment");
    var damaged =
        Files.readString(segment, ISO_8859_1).replace("apple", "APPLE").replace("cherry", "CHERRY");
    Files.writeString(segment, damaged, ISO_8859_1);

    assertThat(recover("--new-group", "--yes").exits(ExitCode.DAMAGED).out())
        .contains("--salvage-to");
    assertThat(recover("--salvage-to=" + target()).exits(ExitCode.FAILED).out())
        .contains("writes after index 3", "words/n1 loses its entries 4 to 5");
    assertThat(target()).doesNotExist();
    recover("--salvage-to=" + data, "--yes").exits(ExitCode.FAILED);

    recover("--salvage-to=" + target(), "--yes").exits(ExitCode.OK);
    Shell.run("journal", "verify", target().toString()).exits(ExitCode.OK);
    assertThat(append(target(), "elder")).isEqualTo("apple banana elder");
    assertThat(segment).hasBinaryContent(damaged.getBytes(ISO_8859_1));
  }

  @Test
  @DisplayName("a salvage needs neither the manifest nor a snapshot")
  void lostManifest() throws Exception {
    append(data, "apple", "banana");
    Files.delete(data.resolve("journal.manifest"));

    recover("--salvage-to=" + target(), "--yes").exits(ExitCode.OK);

    assertThat(append(target(), "cherry")).isEqualTo("apple banana cherry");
  }

  private Path target() {
    return temporary.resolve("salvaged");
  }

  private Shell.Outcome recover(String... options) {
    return Shell.run(new String[] {"recover", "--data", data.toString()}, options);
  }

  /** Runs a group of one peer in the directory, and returns its text after the last word. */
  private static String append(Path directory, String... words) throws Exception {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.load("no-orderly-stop.conf")));
    try {
      var group = RaftGroup.spawn(kit.system(), "words", PeerId.setOf("n1"), Words::new);
      var text = "";
      for (var word : words) {
        if (word.equals(SNAPSHOT)) {
          await(group.admin().takeSnapshot(PeerId.of("n1"), Duration.ofSeconds(30)));
        } else {
          text = await(group.propose(new Append(word)));
        }
      }
      return text;
    } finally {
      kit.shutdownTestKit();
    }
  }
}
