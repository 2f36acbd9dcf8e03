package io.pekkoraft.internal.projection.view;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.InMemoryHandle;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests projection handlers that read the rows of a view from the replica on their own node, which
 * may be an outdated follower. The tests keep the follower at an earlier state of the leader's
 * data, and check that outdated rows cause no wrong commit or failure.
 */
@FullTier
class LocalReadsTest {
  private static final View<String> VIEW = View.of("texts", String.class);
  private static final ViewIndex<String, String> SHORT =
      ViewIndex.text("short", text -> text.length() < 10 ? "yes" : null);
  private static final View<String> INDEXED = VIEW.withIndex(SHORT);

  /** After so many reads the follower catches up, so that no mistake makes a test loop forever. */
  private static final int MAX_LOCAL_READS = 20;

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.empty());

  /** The leader's data before each step of a request. */
  private final List<ReadHandle> history = new ArrayList<>();

  private final InMemoryEventGroup leader =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, this::recordStep);

  private ReadHandle follower = leader;
  private int localReads;

  /** The data of a deposed leader, which still answers the requests that need no quorum. */
  private Optional<ReadHandle> deposedLeader = Optional.empty();

  /** The kinds of the requests that the latest transaction has sent to the leader. */
  private final List<String> requests = new ArrayList<>();

  private final EventClient client =
      new TestClient() {
        @Override
        public GroupLayout layout() {
          return new GroupLayout(1);
        }

        @Override
        public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
          requests.add(request.getClass().getSimpleName());
          return CompletableFuture.completedStage(
              request.mayBeStale() && deposedLeader.isPresent()
                  ? answerOfDeposedLeader(request)
                  : leader.execute(request));
        }

        @Override
        public <R> CompletionStage<Optional<R>> readLocalReplica(
            EventRequest<R> request, Function<ReadHandle, Optional<R>> reader) {
          var replica = ++localReads > MAX_LOCAL_READS ? leader : follower;
          return CompletableFuture.completedStage(reader.apply(replica));
        }
      };

  /** One run of an instance. */
  private final class Instance {
    private final ViewWriter writer;
    private final long run;
    private StoredOffset offset;

    Instance(String key, View<String> view, long buildNumber) {
      var indexes = Optional.of(ViewWriter.indexIdsOf(view));
      var release = ViewWriter.releaseOf(view);
      var tables = ViewWriter.tablesOf(view);
      var register =
          new Register(view.name(), buildNumber, key, indexes, List.of(), release, tables);
      this.run = leader.execute(register).run();
      this.offset = StoredOffset.initial(key, false);
      // With this limit, only the leader finds a large row too large.
      var registration = new Registration(run, 1 << 20);
      var stored = new StoredProjection(view.name(), client, Duration.ZERO);
      var codec = new ViewCodec(new MemoryView.Values(new PayloadCodec(kit.system())), view);
      this.writer =
          new ViewWriter(
              kit.system(), new InstanceRun(stored, key, buildNumber, registration), codec);
    }

    /** Returns the failure that the recovery strategy would get. */
    Optional<Throwable> attempt(Consumer<TableCall<String>> handler) {
      requests.clear();
      var next =
          List.of(offset.next(run, Optional.of(SourcePositions.payloadOf(offset.revision()))));
      Step step = call -> handler.accept(TableCall.of(call));
      var result =
          CompletionStages.await(
              writer.commitSome(
                  List.of(step), count -> next.subList(0, count), count -> List.of()));
      result.offsets().forEach(stored -> offset = stored);
      return result.failure();
    }

    Instance process(Consumer<TableCall<String>> handler) {
      assertThat(attempt(handler)).isEmpty();
      return this;
    }

    Instance append(String key, String text) {
      return process(rows -> rows.update(key, "", before -> before + text));
    }
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private Instance start(String key) {
    return new Instance(key, VIEW, 0);
  }

  private long recordStep() {
    history.add(copyOfLeader(UnaryOperator.identity()));
    return 1;
  }

  private ReadHandle copyOfLeader(UnaryOperator<String> changeValue) {
    var all = Mutations.builder();
    leader.scan(
        new byte[0],
        new byte[] {-1, -1, -1},
        (key, value) -> {
          all.put(key, changeValue.apply(new String(value, ISO_8859_1)).getBytes(ISO_8859_1));
          return true;
        });
    var copy = new InMemoryHandle();
    copy.write(all.build());
    return copy;
  }

  @SuppressWarnings("unchecked") // The rules give each request a result of its type.
  private <R> R answerOfDeposedLeader(EventRequest<R> read) {
    var request = (EventRequest.ProjectionRequest<R>) read;
    return (R) ProjectionRules.DECIDER.decide(request, deposedLeader.orElseThrow()).applyTo(null);
  }

  private void stopFollower() {
    follower = copyOfLeader(UnaryOperator.identity());
  }

  /** The follower gets wrong values under the right revisions, which no validation can notice. */
  private void damageFollower() {
    follower = copyOfLeader(value -> value.replace("good", "evil"));
  }

  private Optional<String> row(String key) {
    var page = leader.execute(new ReadRows(VIEW.name(), List.of(TestRows.key(key))));
    return page.rows().get(0).value().map(it -> new String(it.bytes().toArray(), ISO_8859_1));
  }

  private static String joined(List<ViewRow<String>> rows) {
    return rows.stream().map(ViewRow::value).collect(Collectors.joining(","));
  }

  @Test
  @DisplayName("after the first commit of a run, a transaction is one request, whatever it reads")
  void oneRequest() {
    var instance = new Instance("a", INDEXED, 0).append("x", "a");
    assertThat(requests).containsExactly("ReadRows", "Commit");

    instance.process(
        rows -> rows.put("y", rows.get("x").orElseThrow() + rows.count(INDEXED.by(SHORT))));

    assertThat(requests).containsExactly("Commit");
    assertThat(row("y")).hasValue("a1");
  }

  @Test
  @DisplayName("a follower that lacks the last commit of the only writer is not read")
  void lacksLastCommit() {
    var instance = start("a").append("x", "a");
    stopFollower();

    instance.append("x", "b").append("x", "c");

    assertThat(row("x")).hasValue("abc");
    assertThat(requests).containsExactly("ReadRowsWithoutQuorum", "Commit");
  }

  @Test
  @DisplayName("a deposed leader that lacks the last commit of the only writer is not read")
  void deposedLeaderLacksLastCommit() {
    var instance = start("a").append("x", "a");
    stopFollower();
    deposedLeader = Optional.of(follower);

    instance.append("x", "b").append("x", "c");

    assertThat(row("x")).hasValue("abc");
    assertThat(requests).containsExactly("ReadRowsWithoutQuorum", "ReadRows", "Commit");
  }

  @Test
  @DisplayName("a handler that fails only on the rows of a deposed leader has not failed")
  void failsOnDeposedLeader() {
    var instance = start("a").append("x", "a");
    stopFollower();
    instance.append("x", "good");
    deposedLeader = Optional.of(copyOfLeader(value -> value.replace("good", "evil")));

    instance.process(rows -> rows.put("y", rows.get("x").filter("agood"::equals).orElseThrow()));

    assertThat(row("y")).hasValue("agood");
  }

  @Test
  @DisplayName("a follower that lacks the start of the run is not read, whatever its revisions are")
  void lacksStartOfRun() {
    start("a").append("x", "old").append("x", "er");
    stopFollower();
    leader.execute(new Clear(VIEW.name(), 0, /* drops= */ false));

    new Instance("a", VIEW, 1).append("x", "a").append("x", "b");

    assertThat(row("x")).hasValue("ab");
  }

  @Test
  @DisplayName("during a rebuild, each run reads the follower's rows of its own generation")
  void rebuild() {
    var served = start("a").append("x", "old");
    leader.execute(new ChangeRebuild(VIEW.name(), 1, ChangeRebuild.Step.BEGIN));
    var rebuilding = new Instance("a", VIEW, 1).append("x", "new");

    served.process(rows -> assertThat(rows.get("x")).hasValue("old"));
    assertThat(requests).containsExactly("Commit");
    rebuilding.process(rows -> assertThat(rows.get("x")).hasValue("new"));
    assertThat(requests).containsExactly("Commit");
  }

  @Test
  @DisplayName("a follower in the middle of a large change is not read")
  void largeChange() {
    var reader = new Instance("a", INDEXED, 0).append("a", "old").append("z", "old");
    var writer = new Instance("b", INDEXED, 0);
    history.clear();
    writer.process(rows -> {
      rows.put("a", "new");
      for (var row = 0; row < 20; row++) {
        rows.put("m" + row, "-".repeat(20_000));
      }
      rows.put("z", "new");
    });
    // The first step has staged the change, and the second has applied its first rows.
    follower = history.get(2);

    reader.process(rows -> rows.put("seen", joined(rows.query(INDEXED.by(SHORT), 10))));

    assertThat(row("seen")).hasValue("new,new");
  }

  @Test
  @DisplayName("a handler that writes nothing because it has read an outdated row is called again")
  void writesNothing() {
    var instance = start("a").append("x", "a");
    stopFollower();
    start("b").append("customer", "ann");

    instance.process(rows -> rows.get("customer").ifPresent(it -> rows.put("order", it)));

    assertThat(row("order")).hasValue("ann");
  }

  @Test
  @DisplayName("a handler that has missed a new row in the range of an index is called again")
  void phantom() {
    var instance = new Instance("a", INDEXED, 0).append("x", "too long for the index");
    stopFollower();
    new Instance("b", INDEXED, 0).append("customer", "ann");

    instance.process(rows -> rows.deleteAll(INDEXED.by(SHORT)));

    assertThat(row("customer")).isEmpty();
  }

  @Test
  @DisplayName("after a conflict, the leader is read until a transaction has met none")
  void conflict() {
    var instance = start("a").append("x", "a");
    stopFollower();
    start("b").append("x", "b");

    instance.append("x", "c");
    assertThat(requests).containsExactly("Commit", "ReadRows", "Commit");
    follower = leader;
    instance.append("x", "d");
    assertThat(requests).containsExactly("ReadRows", "Commit");
    instance.append("x", "e");
    assertThat(requests).containsExactly("Commit");

    assertThat(row("x")).hasValue("abcde");
  }

  @Test
  @DisplayName("a handler that fails only on the follower's rows has not failed")
  void failsOnFollower() {
    var instance = start("a").append("x", "good");
    damageFollower();

    instance.process(rows -> rows.put("y", rows.get("x").filter("good"::equals).orElseThrow()));

    assertThat(row("y")).hasValue("good");
  }

  @Test
  @DisplayName("a handler that fails on the leader's rows too has failed, and retries read those")
  void failsOnLeader() {
    var instance = start("a").append("x", "a");
    Consumer<TableCall<String>> failing = rows -> rows.get("absent").orElseThrow();

    assertThat(instance.attempt(failing)).isPresent();
    assertThat(requests).containsExactly("ReadRows", "Commit");
    assertThat(instance.attempt(failing)).isPresent();
    assertThat(localReads).isOne();
  }

  @Test
  @DisplayName("a change that is too large only with the follower's rows has not failed")
  void tooLargeOnFollower() {
    var instance = start("a").append("x", "good");
    damageFollower();

    instance.process(rows -> rows.update("x", "", it -> it.repeat(it.equals("good") ? 2 : 50_000)));

    assertThat(row("x")).hasValue("goodgood");
  }

  @Test
  @DisplayName("a row of a newer release stops an instance only if the leader's rows lead to it")
  void newerRow() {
    var instance = start("a").append("link", "target");
    stopFollower();
    new Instance("b", VIEW.withVersion(2), 0)
        .append("target", "newer")
        .process(rows -> rows.delete("link"));

    assertThatCode(() -> instance.process(rows -> rows.get("link").ifPresent(rows::delete)))
        .doesNotThrowAnyException();

    assertThat(row("target")).hasValue("newer");
    assertThatThrownBy(() -> instance.append("target", "older")).hasMessageContaining("roll-back");
  }
}
