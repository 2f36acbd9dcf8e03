package io.pekkoraft.internal.eventstore.regroup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.EventRequest.LimitWrites;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.ManualHost;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import io.pekkoraft.internal.placement.GroupingSource;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Paces the copy of one group, which never catches up. */
class RegrouperTest implements GroupingSource, EventClient {
  private static final int RATE = 1 << 20;

  private final Grouping grouping = Grouping.first(1).begun(1);
  private final ManualHost host = new ManualHost();
  private final Regrouper regrouper =
      Regrouper.start(this, this, host, Runnable::run, RATE, List.of());
  private Duration exportTime = Duration.ofMillis(10);
  private int gainedBytes = RATE / 8;
  private int writtenBytes = 1_000;
  private int batchesPerRound = 100;
  private int exports;
  private long limit = Long.MAX_VALUE;
  private boolean areExportsRefused;

  /** Of a key that no new group gets. */
  private static Bytes changesOf(int size) {
    var value = new byte[size - Mutations.OVERHEAD - RegroupingKeys.COPIED.length];
    return Mutations.builder().put(RegroupingKeys.COPIED, value).build().bytes();
  }

  private int exportsInAMinute() {
    var before = exports;
    host.pass(Duration.ofMinutes(1));
    return exports - before;
  }

  @Test
  @DisplayName("the copy keeps its rate, and yields while its rounds are slow")
  void pace() {
    assertThat(exportsInAMinute()).isCloseTo(8 * 60, within(1));

    exportTime = Duration.ofMillis(200);
    assertThat(exportsInAMinute()).isCloseTo(60, within(1));
    assertThat(regrouper.problem()).isEmpty();
  }

  @Test
  @DisplayName("a slow copy hardly yields to a trickle of writes, even of large ones")
  void trickle() {
    batchesPerRound = 3;
    writtenBytes = 300_000;
    exportTime = Duration.ofMillis(475);

    assertThat(exportsInAMinute()).isCloseTo(120, within(2));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2 * CopyThrottle.WRITE_BUDGET_BYTES})
  @DisplayName("a slow copy yields neither to an idle group, nor to writes that would outrun it")
  void doesNotYield(int bytesPerRound) {
    writtenBytes = bytesPerRound;
    batchesPerRound = bytesPerRound / 1_000;
    exportTime = Duration.ofMillis(200);
    host.pass(Duration.ofSeconds(2));

    assertThat(exports).isGreaterThanOrEqualTo(10);
    assertThat(limit).isEqualTo(Long.MAX_VALUE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "a copy that stays behind limits the writes and says so, until they fall or it fails")
  void limitsWrites(boolean fails) {
    exportTime = Duration.ofMillis(200);
    gainedBytes = 0;
    host.pass(Duration.ofSeconds(4));
    assertThat(limit).isEqualTo(Long.MAX_VALUE);

    host.pass(Duration.ofSeconds(2));
    gainedBytes = RATE;
    writtenBytes = CopyThrottle.WRITE_BUDGET_BYTES;
    host.pass(Duration.ofSeconds(10));
    assertThat(limit).isEqualTo(CopyThrottle.WRITE_BUDGET_BYTES);
    assertThat(regrouper.problem().map(Problem::kind))
        .contains(Problem.Kind.REGROUPING_SLOWS_WRITES);

    areExportsRefused = fails;
    writtenBytes = 1_000;
    host.pass(Duration.ofSeconds(6));
    assertThat(limit).isEqualTo(Long.MAX_VALUE);
    assertThat(regrouper.problem()).isEmpty();
  }

  @Test
  @DisplayName(
      "a copy that falls behind the limited writes is reported, until it gains on them again")
  void fallsBehind() {
    exportTime = Duration.ofMillis(100);
    gainedBytes = 0;
    host.pass(Duration.ofSeconds(66));
    assertThat(regrouper.problem().orElseThrow().toString()).contains("falls behind the writes");

    gainedBytes = RATE / 8;
    host.pass(Duration.ofSeconds(31));
    assertThat(regrouper.problem()).isEmpty();
  }

  @Override
  public Grouping grouping() {
    return grouping;
  }

  @Override
  public boolean leadsPlacement() {
    return true;
  }

  @Override
  public GroupLayout layout() {
    return grouping.layout();
  }

  @Override
  @SuppressWarnings("unchecked") // Each request gets a result of its type.
  public <R> CompletionStage<R> ask(GroupLayout layout, EventRequest<R> request, Duration timeout) {
    var reply = new CompletableFuture<Object>();
    if (request instanceof LimitWrites allowed) {
      limit = allowed.bytes();
    } else if (request instanceof Export && areExportsRefused) {
      reply.completeExceptionally(new IllegalStateException("not confirmed"));
    } else if (request instanceof Export export) {
      exports++;
      var to = new CopyPosition(1, export.from().batch() + batchesPerRound, 0, Bytes.EMPTY, 0);
      var step = new Exported.Step(changesOf(gainedBytes + writtenBytes), to);
      var part = new Exported(List.of(step), false, false, gainedBytes, 0, 0);
      host.schedule(exportTime, () -> reply.complete(part));
    } else if (request instanceof Import part) {
      reply.complete(part.steps().isEmpty() ? part.from() : part.steps().get(0).to());
    } else {
      reply.complete(Done.done());
    }
    return (CompletionStage<R>) reply;
  }
}
