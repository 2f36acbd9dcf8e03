package io.pekkoraft.javadsl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.StateMachine;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.request.ClientMessageFormat;
import io.pekkoraft.protocol.ClientMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests what happens to a value that serialization would change. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChangedValueTest {
  private static final PeerId PEER = PeerId.of("p1");
  static final String CHANGE = "Order.line changes from Discounted to Line";

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private volatile boolean isCorrected;

  static class Line {
    long cents = 100;
  }

  static class Discounted extends Line {
    long discount = 30;
  }

  record Order(Line line) implements Command<Long>, CborSerializable {}

  record OrderLater() implements Command<Long>, CborSerializable {}

  record Remind(@JsonFormat(pattern = "yyyy-MM-dd HH:mm VV") ZonedDateTime at)
      implements Command<Long>, CborSerializable {}

  /** Counts its commands. */
  private final class Orders extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, count, command) -> {
        var later =
            command instanceof OrderLater
                ? new Order(isCorrected ? new Line() : new Discounted())
                : command;
        return Effect()
            .persist(count + 1)
            .thenStartTimer("later", Duration.ofDays(1), later)
            .thenReply(count + 1);
      };
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
  }

  @Test
  @DisplayName("a command is refused by the leader and by a remote sender, which name the field")
  void command() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "commands", Set.of(PEER), Orders::new);
    var order = new Order(new Discounted());

    assertThatThrownBy(() -> await(group.propose(order)))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining(CHANGE);
    var request =
        new ClientMessage.Propose<>(order, kit.<StatusReply<Long>>createTestProbe().ref());
    assertThatThrownBy(
            () -> new ClientMessageFormat(SerializationExtension.get(kit.system())).write(request))
        .hasMessageContaining(CHANGE);
    assertThat(await(group.propose(new Order(new Line())))).isEqualTo(1);
  }

  record Jobs(Queue<Long> queue) implements Command<Long>, CborSerializable {}

  @Test
  @DisplayName("a priority queue that would be read back as a FIFO queue is refused")
  void priorityQueue() {
    assertThatThrownBy(
            () -> commandCodec().encodeProposal(new Jobs(new PriorityQueue<>(Set.of(1L)))))
        .hasMessageContaining("Jobs.queue changes from PriorityQueue to");
  }

  record Sell() implements Command<Order>, CborSerializable {}

  record GetLines() implements Query<List<Line>>, CborSerializable {}

  /** Counts its commands, and returns and publishes values that would lose their discount. */
  private static final class Sales extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      var order = new Order(new Discounted());
      return (context, count, command) ->
          command instanceof Sell
              ? Effect().persist(count + 1).thenPublish(order).thenReply(order)
              : Effect().persist(count).thenReply(count);
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (count, query) -> List.of(new Discounted());
    }
  }

  @Test
  @DisplayName("a caller gets an error that names the field, and the command takes effect")
  void result() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "results", Set.of(PEER), Sales::new);

    for (var reply :
        List.of(group.propose(new Sell()), RaftClient.start(group).propose(new Sell()))) {
      assertThatThrownBy(() -> await(reply))
          .hasCauseInstanceOf(ResultLost.class)
          .hasMessageContaining(CHANGE);
    }
    assertThatThrownBy(() -> await(group.read(new GetLines())))
        .hasCauseInstanceOf(ResultLost.class)
        .hasMessageContaining("[] changes from Discounted to Line");
    assertThat(await(group.propose(new Order(new Line())))).isEqualTo(2);
  }

  @Test
  @DisplayName("a subscriber gets an error that names the field")
  void publishedValue() {
    var group = RaftGroup.spawn(kit.system(), "published", Set.of(PEER), Sales::new);
    var next = group.subscribe(Order.class).runWith(Sink.head(), kit.system());
    group.propose(new Sell());

    assertThatThrownBy(() -> await(next))
        .hasCauseInstanceOf(SubscriptionFailed.class)
        .hasMessageContaining(CHANGE);
  }

  @Test
  @DisplayName("a result is also checked inside Pekko's wrappers")
  void wrappedResult() {
    var order = new Order(new Discounted());

    for (var result : List.of(Optional.of(order), StatusReply.success(order))) {
      assertThatThrownBy(() -> commandCodec().encodeResult(result, Sell.class))
          .hasMessageContaining(CHANGE);
    }
  }

  @Test
  @DisplayName(
      "a command whose timer would change fails alone, even in a corrected release's replay")
  void timer() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "timers", Set.of(PEER), Orders::new);
    var reminder = new Remind(ZonedDateTime.parse("2030-01-01T10:00+01:00[Europe/Berlin]"));
    assertThat(await(group.propose(reminder))).isEqualTo(1);

    assertThatThrownBy(() -> await(group.propose(new OrderLater())))
        .hasCauseInstanceOf(CommandFailed.class)
        .hasMessageContaining(CHANGE);
    assertThat(await(RaftClient.start(group).propose(reminder))).isEqualTo(2);

    isCorrected = true;
    await(group.admin().restartPeer(PEER));
    assertThat(await(RaftClient.start(group).propose(new OrderLater()))).isEqualTo(3);
  }

  @Test
  @DisplayName("an entry from before the upgrade was finalized starts its timer as in 0.4.0")
  void timerOfRelease040() {
    var codec = commandCodec();
    var start = new TimerChange.Start("later", Duration.ZERO, new Order(new Discounted()));

    assertThat(
            new TimerChanges(codec, () -> true)
                .apply(List.of(start), LogIndex.of(1), RuntimeState.INITIAL))
        .hasSize(1);
  }

  @Test
  @DisplayName("a changed timer is not started by a machine that changes its state in place")
  void timerOfMutableState() {
    var timers = new TimerChanges(commandCodec(), () -> false);
    var start = new TimerChange.Start("later", Duration.ZERO, new Order(new Discounted()));
    var finalized = RuntimeState.INITIAL.withFormatVersion(FormatVersions.OF_0_5_0);

    assertThatThrownBy(() -> timers.apply(List.of(start), LogIndex.of(1), finalized))
        .isInstanceOf(CannotApplyException.class)
        .hasMessageContainingAll(CHANGE, "Deploy a release");
  }

  @JsonTypeInfo(
      use = JsonTypeInfo.Id.NAME,
      include = JsonTypeInfo.As.EXISTING_PROPERTY,
      property = "type",
      defaultImpl = Credit.class)
  sealed interface Entry {}

  record Credit(long cents) implements Entry {}

  @JsonTypeName("Debit")
  record Debit(long cents) implements Entry {
    public String getType() {
      return "Debit";
    }
  }

  record Fee(long cents, String reason) implements Entry {
    public String getType() {
      return reason.substring(0, reason.indexOf(':')); // Throws without a colon.
    }
  }

  record Book(Entry entry) implements Command<Long>, CborSerializable {}

  @Test
  @DisplayName("a command is refused if the followers would take it for the default subtype")
  void unwrittenTypeId() {
    var fee = new Book(new Fee(5, "late"));

    assertThatThrownBy(() -> commandCodec().encodeProposal(fee))
        .hasMessageContaining("Book.entry changes from Fee to Credit");
  }

  @Test
  @DisplayName("a default subtype without a getter for its id is told from a subtype that has one")
  void defaultSubtype() {
    var commands = commandCodec();
    for (var book : List.of(new Book(new Credit(5)), new Book(new Debit(5)))) {
      var start = new TimerChange.Start("later", Duration.ZERO, book);
      var replayed =
          new TimerChanges(commands, () -> true)
              .apply(List.of(start), LogIndex.of(1), RuntimeState.INITIAL);

      assertThat(commands.decode(replayed.iterator().next().command())).isEqualTo(book);
      assertThat(commands.decode(commands.encodeProposal(book).bytes())).isEqualTo(book);
      assertThat(commands.decodeRequest(commands.encodeRequest(book))).isEqualTo(book);
    }
  }

  private PekkoCommandCodec commandCodec() {
    return new PekkoCommandCodec(SerializationExtension.get(kit.system()));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
  }
}
