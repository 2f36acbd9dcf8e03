package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.sharding.Account.Balance;
import io.pekkoraft.internal.sharding.Account.Changed;
import io.pekkoraft.internal.sharding.Account.Deposit;
import io.pekkoraft.internal.sharding.Account.Get;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import io.pekkoraft.sharding.ReplyEffect;
import io.pekkoraft.sharding.ShardingSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityProcessorTest {
  private static final int MAX_COMMAND_BYTES = 100_000;
  private static final int MAX_IN_FLIGHT = 10;
  private static final int MAX_WAITING = 3;
  private static final int MAX_RETRIES = 5;

  /** The timeout of a command that has already expired when it is delivered. */
  private static final Duration EXPIRED = Duration.ofNanos(-1);

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
  private final Serialization serialization = SerializationExtension.get(kit.system());
  private ManualGroup group;
  private long writerEpochs;
  private EntityProcessor<Account.Command, Account.Event, Balance> processor;
  private final TestInbox<Object> failures = TestInbox.create();
  private final TestInbox<StatusReply<Balance>> replies = TestInbox.create();

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  @BeforeEach
  void setUp() {
    group = new ManualGroup();
    writerEpochs = 0;
    failures.getAllReceived();
    replies.getAllReceived();
    processor = newProcessor();
  }

  private EntityProcessor<Account.Command, Account.Event, Balance> newProcessor() {
    return newProcessor(EntityHandlers.of(new Account()));
  }

  private EntityProcessor<Account.Command, Account.Event, Balance> newProcessor(
      EntityHandlers<Account.Command, Account.Event, Balance> handlers) {
    return new EntityProcessor<>(
        "a",
        handlers,
        new PayloadCodec(serialization),
        group,
        () -> new WriterEpoch(++writerEpochs),
        ShardingSettings.create(kit.system())
            .withMaxInFlight(MAX_IN_FLIGHT)
            .withMaxWaiting(MAX_WAITING)
            .withMaxRetries(MAX_RETRIES),
        MAX_COMMAND_BYTES);
  }

  private void deposit(EntityProcessor<?, ?, ?> target, long amount) {
    deliver(target, new Deposit(amount, replies.getRef()));
  }

  private void deliver(EntityProcessor<?, ?, ?> target, Account.Command command) {
    target.deliver(delivery(command, Duration.ofSeconds(5)));
  }

  private CommandDelivery delivery(Account.Command command, Duration timeout) {
    return CommandDelivery.of("a", command, DeliveryListener.of(failures.getRef()), timeout);
  }

  private List<Balance> drainBalances() {
    return replies.getAllReceived().stream().map(StatusReply::getValue).toList();
  }

  private List<Class<?>> drainFailureTypes() {
    return failures.getAllReceived().stream()
        .<Class<?>>map(failure -> ((Status.Failure) failure).cause().getClass())
        .toList();
  }

  @Test
  @DisplayName(
      "after a loss of leadership, undecided commands are returned to their sender, and decided"
          + " commands are still answered")
  void leaderChange() {
    var returned = new ArrayList<CommandDelivery>();
    deposit(processor, 1);
    group.answerAll(); // The state is loaded, and one deposit has completed.
    for (var i = 0; i < MAX_IN_FLIGHT + 2; i++) {
      deposit(processor, 1); // Only the last two commands stay undecided.
    }

    processor.stopDeciding(returned::add);
    assertThat(returned).hasSize(2);
    assertThat(processor.isStoppedAndIdle()).isFalse();
    assertThat(processor.hasFinishedCommandsBeforeStop()).isFalse();

    group.answerAll();
    assertThat(processor.hasFinishedCommandsBeforeStop()).isTrue();
    assertThat(returned).hasSize(2);
    assertThat(processor.isStoppedAndIdle()).isTrue();
    assertThat(replies.getAllReceived()).hasSize(1 + MAX_IN_FLIGHT);
  }

  @Test
  @DisplayName(
      "after a loss of leadership, decided commands that had no effect are returned to their"
          + " sender in order")
  void commandsWithoutEffect() {
    var returned = new ArrayList<CommandDelivery>();
    deposit(processor, 1);
    group.answerAll();
    deposit(processor, 2);
    deposit(processor, 3);

    processor.stopDeciding(returned::add);
    group.failNext(new NotLeader(Optional.empty()));
    assertThat(returned).isEmpty();
    group.requests().remove(0).answered(new Mismatch(EntityVersion.NONE));
    assertThat(returned)
        .extracting(delivery -> ((Deposit) delivery.command()).amount())
        .containsExactly(2L, 3L);
    assertThat(processor.isStoppedAndIdle()).isTrue();
  }

  @Test
  @DisplayName(
      "after a loss of leadership, a newly delivered command is decided, not returned to its"
          + " sender")
  void decidesAgainAfterLeaderChange() {
    var returned = new ArrayList<CommandDelivery>();
    processor.stopDeciding(returned::add);

    deposit(processor, 1);
    group.answerAll();

    assertThat(returned).isEmpty();
    assertThat(replies.receiveMessage().getValue()).isEqualTo(new Balance(1, 1));
  }

  @Test
  @DisplayName("a handler sees uncommitted events; replies are sent after the events are committed")
  void decidesAhead() {
    deposit(processor, 1);
    deposit(processor, 2);

    group.answerNext(); // Answers the request that loads the entity.
    assertThat(group.requests()).hasSize(2);
    assertThat(drainBalances()).isEmpty();

    assertThat(group.answerNext())
        .isEqualTo(new Persisted(new EntityVersion(1, new WriterEpoch(1))));
    assertThat(drainBalances()).containsExactly(new Balance(1, 1));

    assertThat(group.answerNext())
        .isEqualTo(new Persisted(new EntityVersion(2, new WriterEpoch(1))));
    assertThat(drainBalances()).containsExactly(new Balance(3, 2));
    assertThat(processor.isIdle()).isTrue();
  }

  @Test
  @DisplayName(
      "the reply to a read waits until the events that it saw are committed, even if the group has"
          + " answered the processor's read request")
  void readsWait() {
    deposit(processor, 1);
    group.answerNext();

    deliver(processor, new Get(replies.getRef()));
    assertThat(group.requests()).hasSize(2);
    var read = group.requests().remove(1);
    read.answered(group.apply(read.command()));
    assertThat(drainBalances()).isEmpty();

    group.answerNext();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(1, 1));
  }

  @Test
  @DisplayName(
      "if a write is refused because its state is outdated, its commands are decided again in"
          + " order")
  void outdatedState() {
    var other = newProcessor();
    deposit(processor, 1);
    deposit(other, 10);
    group.answerNext();
    group.answerNext(); // Both processors have seen the empty state.

    deposit(processor, 2);
    group.answerNext(); // Commits the first write of this processor.
    assertThat(group.answerNext())
        .isInstanceOf(Mismatch.class); // The other processor's write is now outdated.
    group.answerAll();

    assertThat(drainBalances())
        .containsExactly(new Balance(1, 1), new Balance(3, 2), new Balance(13, 3));
    assertThat(drainFailureTypes()).isEmpty();
  }

  @Test
  @DisplayName("a read does not see an entity that was deleted after the processor had created it")
  void readAfterDelete() {
    deposit(processor, 1);
    group.answerAll();
    group.apply(new GroupCommand.Delete("a", group.version("a")));

    deliver(processor, new Get(replies.getRef()));
    group.answerAll();

    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(0, 0));
  }

  @Test
  @DisplayName(
      "a write that is based on a lost write is refused, even if another write has led to the same"
          + " version number")
  void eventsAfterLostOnes() {
    deposit(processor, 1);
    deposit(processor, 2);
    group.answerNext();
    group.requests().remove(0); // The first write is lost with its leader.
    var late = group.requests().remove(0);

    var other = newProcessor();
    deposit(other, 10);
    group.answerAll();

    assertThat(group.version("a").number()).isEqualTo(1);
    assertThat(((Write) late.command()).base().number()).isEqualTo(1);
    assertThat(group.apply(late.command())).isInstanceOf(Mismatch.class);
  }

  @Test
  @DisplayName(
      "a command with an unknown outcome is not decided again, but later commands that had no"
          + " effect are")
  void unknownOutcome() {
    deposit(processor, 1);
    deposit(processor, 2);
    group.answerNext();

    group.failNext(new OutcomeUnknown("the leader left"));
    assertThat(drainFailureTypes())
        .isEmpty(); // The reply to the second write may still show the outcome.

    group.answerAll();
    assertThat(drainFailureTypes()).containsExactly(OutcomeUnknown.class);
    assertThat(drainBalances()).containsExactly(new Balance(2, 1));
  }

  @Test
  @DisplayName("a committed write shows that the writes before it are committed")
  void resolvedByALaterWrite() {
    deposit(processor, 1);
    deposit(processor, 2);
    group.answerNext();

    var first = group.requests().remove(0);
    group.apply(first.command());
    first.failed(new OutcomeUnknown("no reply in time"));
    group.answerAll();

    assertThat(drainFailureTypes()).isEmpty();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(3, 2));
  }

  @Test
  @DisplayName(
      "if the processor's read request fails, the read is still answered when a later write is"
          + " committed")
  void readBeforeWrite() {
    deposit(processor, 1);
    group.answerAll();
    deliver(processor, new Get(replies.getRef()));
    deposit(processor, 2);

    group.failNext(new NotLeader(Optional.empty()));
    group.answerAll();

    assertThat(drainBalances())
        .containsExactly(new Balance(1, 1), new Balance(1, 1), new Balance(3, 2));
  }

  @Test
  @DisplayName("a read that is decided again is not overtaken by a later read")
  void readBeforeRead() {
    deposit(processor, 1);
    group.answerAll();
    deliver(processor, new Get(replies.getRef()));
    deliver(processor, new Get(replies.getRef()));

    group.failNext(new NotLeader(Optional.empty()));
    group.answerNext();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1));

    group.answerAll();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(1, 1));
  }

  @Test
  @DisplayName("a read that saw events which were not committed is decided again")
  void readOnLostEvents() {
    deposit(processor, 1);
    group.answerNext();
    deliver(processor, new Get(replies.getRef()));

    group.failNext(new OutcomeUnknown("the leader left"));
    group.answerAll();

    assertThat(drainFailureTypes()).containsExactly(OutcomeUnknown.class);
    assertThat(drainBalances()).containsExactly(new Balance(0, 0));
  }

  @Test
  @DisplayName("without a leader, commands wait and keep their order")
  void waitsForALeader() {
    deposit(processor, 1);
    group.failNext(new NotLeader(Optional.empty())); // Fails the request that loads the entity.
    group.answerNext();
    deposit(processor, 2);
    group.failNext(new NotLeader(Optional.empty()));
    group.answerAll();

    assertThat(drainFailureTypes()).isEmpty();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(3, 2));
  }

  @Test
  @DisplayName("without a leader, an expired command fails with NotLeader and is not retried")
  void expiredWithoutALeader() {
    deposit(processor, 1);
    group.answerAll();

    processor.deliver(delivery(new Deposit(4, replies.getRef()), EXPIRED));
    group.failNext(new NotLeader(Optional.empty()));

    assertThat(drainFailureTypes()).containsExactly(NotLeader.class);
    assertThat(group.requests()).isEmpty();
  }

  @Test
  @DisplayName("a command is retried if the group does not answer the processor's read request")
  void unansweredRead() {
    deposit(processor, 1);
    group.failNext(new OutcomeUnknown("no reply"));
    group.answerAll();
    deliver(processor, new Get(replies.getRef()));
    group.failNext(new OutcomeUnknown("no reply"));
    group.answerAll();

    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(1, 1));
  }

  @Test
  @DisplayName(
      "if the processor's read request gets no reply and the command has expired, the failure is"
          + " NotLeader")
  void unansweredReadOfExpiredCommand() {
    deposit(processor, 1);
    group.answerAll();

    processor.deliver(delivery(new Get(replies.getRef()), EXPIRED));
    group.failNext(new OutcomeUnknown("no reply"));

    assertThat(drainFailureTypes()).containsExactly(NotLeader.class);
  }

  @Test
  @DisplayName("if a reply function throws after the commit, the command counts as executed")
  void replyThatThrows() {
    useReplyThatThrows(List.of(new Changed(1, 0)));

    deposit(processor, 1);
    group.answerAll();

    assertThat(drainFailureTypes()).containsExactly(ResultLost.class);
  }

  @Test
  @DisplayName("if the reply function of a command without events throws, the command fails")
  void replyOfAReadThatThrows() {
    useReplyThatThrows(List.of());

    deposit(processor, 1);
    group.answerAll();

    assertThat(drainFailureTypes()).containsExactly(CommandFailed.class);
  }

  private void useReplyThatThrows(List<Account.Event> events) {
    var handlers =
        new EntityHandlers<Account.Command, Account.Event, Balance>(
            new Balance(0, 0),
            (balance, command) ->
                new ReplyEffect<>(
                    events,
                    after -> {
                      throw new AssertionError("No reply.");
                    }),
            (balance, event) -> balance);
    processor = newProcessor(handlers);
  }

  @Test
  @DisplayName("a command that was cancelled at its timeout is never decided")
  void cancelled() {
    deposit(processor, 1);
    var delivery = delivery(new Deposit(2, replies.getRef()), Duration.ofSeconds(5));
    processor.deliver(delivery);

    assertThat(delivery.cancel()).containsInstanceOf(NotLeader.class);
    assertThat(delivery.cancel()).as("cancelled again").containsInstanceOf(NotLeader.class);

    group.answerAll();
    assertThat(drainBalances()).containsExactly(new Balance(1, 1));
  }

  @Test
  @DisplayName("a decided command can't be cancelled: its outcome is unknown")
  void cancelledTooLate() {
    var delivery = delivery(new Deposit(2, replies.getRef()), Duration.ofSeconds(5));
    processor.deliver(delivery);
    group.answerNext();

    assertThat(delivery.cancel()).isEmpty();

    group.answerAll();
    assertThat(drainBalances()).containsExactly(new Balance(2, 1));
  }

  @Test
  @DisplayName(
      "a command that conflicts with another writer at each attempt is refused after max-retries")
  void maxRetries() {
    deposit(processor, 1);

    for (var i = 0; i < 100 && !group.requests().isEmpty(); i++) {
      if (group.requests().get(0).command() instanceof Write) {
        var version = group.version("a");
        var event = new PayloadCodec(serialization).encode(new Changed(1, version.number()));
        group.apply(new Persist("a", version, new WriterEpoch(-1 - i), List.of(event)));
      }
      group.answerNext();
    }

    assertThat(group.requests()).isEmpty();
    assertThat(drainFailureTypes()).containsExactly(Overloaded.class);
  }

  @Test
  @DisplayName("a retry after the refusal of an earlier command does not count towards max-retries")
  void earlierCommandsRefused() {
    deposit(processor, 1);
    group.answerAll();
    var refusals = MAX_RETRIES + 1;
    var commands = refusals + 1; // Only the last command is not refused.
    for (var i = 0; i < commands; i++) {
      deposit(processor, 1);
    }

    for (var left = commands; left > 1; left--) {
      group.failNext(
          new CommandRefused(CommandRefused.Reason.TOO_LARGE, "The command has 9 bytes."));
      for (var i = 0; i < left; i++) {
        group.answerNext(); // The later commands had no effect, and the entity is loaded again.
      }
    }
    group.answerNext();

    assertThat(drainFailureTypes()).hasSize(refusals).containsOnly(CommandRefused.class);
    assertThat(drainBalances()).containsExactly(new Balance(1, 1), new Balance(2, 2));
  }

  @Test
  @DisplayName("undecided commands beyond max-waiting are refused")
  void maxWaiting() {
    for (var i = 0; i < MAX_WAITING + 1; i++) {
      deposit(processor, 1);
    }

    assertThat(drainFailureTypes()).containsExactly(Overloaded.class);
  }

  @Test
  @DisplayName("if the group is overloaded, all undecided commands fail")
  void overloadedGroup() {
    for (var i = 0; i < MAX_WAITING; i++) {
      deposit(processor, 1);
    }

    group.failNext(new Overloaded("The log is full."));

    assertThat(drainFailureTypes())
        .containsExactly(Overloaded.class, Overloaded.class, Overloaded.class);
    assertThat(processor.isIdle()).isTrue();
  }

  @Test
  @DisplayName("if a write is too large, the error names the entity")
  void tooLarge() {
    deposit(processor, 1);
    group.answerNext();

    group.failNext(new CommandRefused(CommandRefused.Reason.TOO_LARGE, "The command has 9 bytes."));

    assertThat(((Status.Failure) failures.receiveMessage()).cause())
        .isInstanceOf(CommandRefused.class)
        .hasMessageContainingAll("entity a", "9 bytes", "Nothing was changed");
  }
}
