package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.protocol.ClientMessage;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@FullTier
class LogContextTest {
  /** Captures the MDC when a line is logged, because the MDC is thread-local. */
  private static final class CapturingAppender extends ListAppender<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent line) {
      line.prepareForDeferredProcessing();
      super.append(line);
    }
  }

  private interface Scenario {
    void run(ActorTestKit kit) throws Exception;
  }

  /**
   * Runs a scenario and returns the lines that this library has logged. The lines are not printed.
   */
  private static List<ILoggingEvent> linesOf(Level level, Scenario scenario) throws Exception {
    var lines = new CapturingAppender();
    lines.start();
    var logger = (Logger) LoggerFactory.getLogger("io.pekkoraft");
    var levelBefore = logger.getLevel();
    logger.setLevel(level);
    logger.setAdditive(false);
    logger.addAppender(lines);
    var kit = ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));
    try {
      scenario.run(kit);
    } finally {
      kit.shutdownTestKit();
      logger.detachAppender(lines);
      logger.setAdditive(true);
      logger.setLevel(levelBefore);
    }
    return List.copyOf(lines.list);
  }

  /** The log lines of peer p1 while it is elected and a second peer is added to its group. */
  private static List<ILoggingEvent> linesOfPeer() throws Exception {
    var lines =
        linesOf(
            Level.DEBUG,
            kit -> {
              var group =
                  RaftGroup.spawn(kit.system(), "logged", PeerId.setOf("p1"), SumMachine::new);
              await(group.propose(new Add(1)));
              await(group.admin().spawnPeer(PeerId.of("p2")));
              var members = await(group.admin().members());
              await(group.admin().changeMembership(members.change().add("p2")));
            });
    return lines.stream()
        .filter(line -> line.getFormattedMessage().startsWith("logged/p1 "))
        .toList();
  }

  @Test
  @DisplayName("the MDC of a peer's log lines has its group, id, role and term")
  void context() throws Exception {
    assertThat(linesOfPeer())
        .allMatch(line -> "logged".equals(line.getMDCPropertyMap().get("group")))
        .allMatch(line -> "p1".equals(line.getMDCPropertyMap().get("peer")))
        .filteredOn(line -> line.getFormattedMessage().contains(" is LEADER"))
        .isNotEmpty()
        .allSatisfy(line ->
            assertThat(line.getMDCPropertyMap())
                .containsEntry("role", "LEADER")
                .containsEntry("term", "1"));
  }

  @Test
  @DisplayName("a new leader is logged at INFO and a new configuration at DEBUG, without warnings")
  void levels() throws Exception {
    var lines = linesOfPeer();
    assertThat(lines).noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN));
    assertThat(lines)
        .filteredOn(line -> line.getFormattedMessage().contains(" is LEADER"))
        .isNotEmpty()
        .allMatch(line -> line.getLevel() == Level.INFO);
    assertThat(lines)
        .filteredOn(line -> line.getFormattedMessage().contains(" configuration "))
        .isNotEmpty()
        .allMatch(line -> line.getLevel() == Level.DEBUG);
  }

  @Test
  @DisplayName(
      "a peer logs under the name RaftEventLog, even if the application used the actor's logger"
          + " first")
  void loggerName() throws Exception {
    var lines =
        linesOf(
            Level.INFO,
            kit -> {
              var peers = PeerId.setOf("p1");
              kit.spawn(
                  Behaviors.<ClientMessage>setup(context -> {
                    context.getLog().debug("The first use of the logger gives it a name.");
                    return Raft.create("named", PeerId.of("p1"), peers, SumMachine::new);
                  }));
              await(RaftGroup.of(kit.system(), "named", peers).propose(new Add(1)));
            });
    assertThat(lines)
        .filteredOn(line -> line.getFormattedMessage().startsWith("named/p1 "))
        .isNotEmpty()
        .allMatch(line -> line.getLoggerName().endsWith(".RaftEventLog"));
  }
}
