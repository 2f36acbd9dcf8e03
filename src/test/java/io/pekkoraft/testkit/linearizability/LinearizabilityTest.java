package io.pekkoraft.testkit.linearizability;

import static io.pekkoraft.testkit.linearizability.Operation.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Add;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Get;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Load;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.OnKey;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Put;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Registers;
import io.pekkoraft.testkit.linearizability.Verdict.Linearizable;
import io.pekkoraft.testkit.linearizability.Verdict.NotLinearizable;
import io.pekkoraft.testkit.linearizability.Verdict.Undecided;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class LinearizabilityTest {
  private static final int SMALL_HISTORIES = 10_000;
  private static final double FEW_LOST_REPLIES = 0.05;
  private static final double NO_FAULTS = 0;
  private static final Linearizability REGISTERS =
      Linearizability.of(new Registers()).perKey(OnKey.class, OnKey::key);

  private final History history = new History();

  private History.Call called(OnKey request) {
    return history.called("client", request);
  }

  private void completed(OnKey request, int result) {
    called(request).returned(result);
  }

  private void assertLinearizable() {
    assertThat(REGISTERS.check(history)).isInstanceOf(Linearizable.class);
  }

  private void assertNotExplained(OnKey request) {
    assertThat(REGISTERS.check(history))
        .isInstanceOfSatisfying(
            NotLinearizable.class,
            verdict -> assertThat(verdict.firstUnexplained().request()).isEqualTo(request));
  }

  @Test
  @DisplayName("an empty history is linearizable")
  void empty() {
    assertLinearizable();
  }

  @Test
  @DisplayName(
      "of two concurrent reads that overlap a write, one may see the write and the other not")
  void concurrentReads() {
    var write = called(new Put("x", 1));
    completed(new Get("x"), 0);
    var read = called(new Get("x"));
    completed(new Get("x"), 1);
    read.returned(0);
    write.returned(0);
    assertLinearizable();
  }

  @Test
  @DisplayName("a read after a write must see it: no stale reads")
  void staleRead() {
    completed(new Put("x", 1), 0);
    completed(new Put("x", 2), 0);
    completed(new Get("x"), 1);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName(
      "after one read has seen a write, a later read must see it, although the write is still"
          + " pending")
  void nonMonotonicReads() {
    called(new Put("x", 1));
    completed(new Get("x"), 1);
    completed(new Get("x"), 0);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("a lost update is reported: two additions return the same sum")
  void lostUpdate() {
    var one = called(new Add("x", 1));
    var other = called(new Add("x", 1));
    one.returned(1);
    other.returned(1);
    assertNotExplained(new Add("x", 1));
  }

  @Test
  @DisplayName("a read of a value that was never written is reported")
  void neverWritten() {
    completed(new Put("x", 1), 0);
    called(new Put("x", 2)).unknown();
    completed(new Get("x"), 3);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("a read of a value whose write was refused is reported")
  void refused() {
    called(new Put("x", 1)).refused();
    completed(new Get("x"), 1);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("a write with an unknown outcome may take effect late, even after later writes")
  void unknownLate() {
    called(new Put("x", 1)).unknown();
    completed(new Put("x", 2), 0);
    completed(new Get("x"), 2);
    completed(new Get("x"), 1);
    assertLinearizable();
  }

  @Test
  @DisplayName("a write that is pending or has an unknown outcome need not take effect")
  void unknownNever() {
    called(new Put("x", 1)).unknown();
    called(new Put("x", 2));
    completed(new Get("x"), 0);
    completed(new Get("x"), 0);
    assertLinearizable();
  }

  @Test
  @DisplayName("a write with an unknown outcome can't take effect twice")
  void unknownTwice() {
    called(new Put("x", 1)).unknown();
    completed(new Get("x"), 1);
    completed(new Put("x", 2), 0);
    completed(new Get("x"), 1);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("a write with an unknown outcome can't take effect before it is called")
  void unknownTooEarly() {
    completed(new Get("x"), 1);
    called(new Put("x", 1)).unknown();
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("two equal commands with unknown outcomes may both take effect")
  void equalUnknown() {
    called(new Add("x", 1)).unknown();
    called(new Add("x", 1)).unknown();
    completed(new Get("x"), 2);
    assertLinearizable();
    completed(new Get("x"), 3);
    assertNotExplained(new Get("x"));
  }

  @Test
  @DisplayName("each key is checked separately, and the verdict names the key")
  void checksEachKey() {
    completed(new Put("x", 1), 0);
    completed(new Put("y", 2), 0);
    completed(new Get("x"), 1);
    completed(new Get("y"), 2);
    assertLinearizable();
    completed(new Get("y"), 0);
    assertThat(REGISTERS.check(history))
        .isInstanceOfSatisfying(
            NotLinearizable.class, verdict -> assertThat(verdict.key()).isEqualTo("y"));
  }

  @Test
  @DisplayName(
      "a failure message has the operation that can't be explained, and its expected result")
  void explanation() {
    completed(new Put("x", 1), 0);
    completed(new Get("x"), 5);
    assertThatThrownBy(() -> REGISTERS.requireLinearizable(history))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("key x")
        .hasMessageContaining("client: Put[key=x, value=1] -> 0 (called at 1, returned at 2)")
        .hasMessageContaining(
            "client: Get[key=x] -> 5 (called at 3, returned at 4), but the result would be 1");
  }

  @Test
  @DisplayName("a read without a reply does not change the verdict")
  void unknownRead() {
    called(new Get("x")).unknown();
    called(new Put("x", 1)).unknown();
    completed(new Get("x"), 1);
    assertLinearizable();
  }

  @Test
  @DisplayName("a search that exceeds its step limit is undecided, and fails the test")
  void undecided() {
    completed(new Put("x", 1), 0);
    completed(new Get("x"), 1);
    assertThat(REGISTERS.maxSteps(1).check(history)).isInstanceOf(Undecided.class);
    assertThatThrownBy(() -> REGISTERS.maxSteps(1).requireLinearizable(history))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Undecided after 1 steps");
    assertThat(REGISTERS.check(history)).isEqualTo(new Linearizable(2));
  }

  @Test
  @DisplayName("an operation can end only once")
  void endsOnce() {
    var call = called(new Get("x"));
    call.unknown();
    assertThatThrownBy(() -> call.returned(1)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("on small histories, the verdict is the same as after trying every order")
  void sameAsExhaustiveSearch() {
    var linearizable = 0;
    for (var seed = 0; seed < SMALL_HISTORIES; seed++) {
      var load = smallLoad(seed);
      var small = RegisterTestbed.history(load, seed);
      var expected = ExhaustiveSearch.isLinearizable(small.operations(), NEVER - 1);
      var verdict = REGISTERS.check(small);
      assertThat(verdict instanceof Linearizable).as("seed " + seed).isEqualTo(expected);
      assertThat(expected || load.faultyFraction() > 0).as("seed " + seed).isTrue();
      linearizable += expected ? 1 : 0;
    }
    assertThat(linearizable).as("both verdicts are frequent").isBetween(5_000, 9_000);
  }

  @Test
  @DisplayName(
      "a verdict names the first operation, in the order of returns, that no order explains")
  void namesFirstUnexplained() {
    for (var seed = 0; seed < SMALL_HISTORIES; seed++) {
      var small = RegisterTestbed.history(smallLoad(seed), seed);
      var verdict = REGISTERS.check(small);
      if (verdict instanceof NotLinearizable notLinearizable) {
        var until = notLinearizable.firstUnexplained().returned();
        assertThat(ExhaustiveSearch.isLinearizable(small.operations(), until))
            .as("seed " + seed)
            .isFalse();
        assertThat(ExhaustiveSearch.isLinearizable(small.operations(), until - 1))
            .as("seed " + seed)
            .isTrue();
      }
    }
  }

  /** A load on one key that is small enough for {@link ExhaustiveSearch}. Odd seeds have faults. */
  private static Load smallLoad(int seed) {
    var operations = 4 + seed % 5;
    var clients = 2 + seed % 3;
    var keys = 1;
    var values = 1 + seed % 3;
    var lostFraction = 0.3;
    var faultyFraction = seed % 2 == 0 ? NO_FAULTS : 0.7;
    return new Load(operations, clients, keys, values, lostFraction, faultyFraction);
  }

  @Test
  @DisplayName("the order that the search finds respects calls, returns and results")
  void witness() {
    var clients = 8;
    var keys = 1;
    var values = 20;
    var load = new Load(1_000, clients, keys, values, FEW_LOST_REPLIES, NO_FAULTS);
    for (var seed = 0; seed < 20; seed++) {
      var operations = RegisterTestbed.history(load, seed).operations();
      var search = new Search<>(new Model<>(new Registers()), operations);
      search.run(1_000_000);
      assertThat(search.found()).as("seed " + seed).isTrue();
      var order = search.furthest().operations();
      assertThat(order).as("seed " + seed).doesNotHaveDuplicates();
      assertThat(order)
          .as("seed " + seed)
          .containsAll(operations.stream().filter(o -> !o.isUnknown()).toList());
      var state = new Registers().emptyState();
      var newestCall = 0L;
      for (var operation : order) {
        newestCall = Math.max(newestCall, operation.called());
        assertThat(operation.returned()).as("seed " + seed).isGreaterThan(newestCall);
        state = ExhaustiveSearch.stateAfter(state, operation);
        assertThat(state).as("seed " + seed).isNotNull();
      }
    }
  }

  @Test
  @DisplayName(
      "15,000 operations with hundreds of unknown outcomes are decided in under 200,000 steps")
  void largeHistory() {
    var clients = 20;
    var keys = 10;
    var values = 50;
    var load = new Load(15_000, clients, keys, values, FEW_LOST_REPLIES, NO_FAULTS);
    var seed = 1;

    var verdict = REGISTERS.check(RegisterTestbed.history(load, seed));

    assertThat(verdict).isInstanceOf(Linearizable.class);
    assertThat(verdict.steps()).isLessThan(200_000);
  }
}
