package io.pekkoraft.bench.micro;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Appends batches of a leader to the log of a follower (§5.3). The time is that of one batch. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class LogAppendBenchmark {
  private static final int BATCHES = 1000;
  private static final int BATCH_SIZE = 64;

  private final EntryBatch batch = Entries.batch(BATCH_SIZE);

  @Benchmark
  @OperationsPerInvocation(BATCHES)
  public LogPosition append() {
    var log = new RaftLog(LogPosition.ORIGIN, new EntryList());
    for (var i = 0; i < BATCHES; i++) {
      log.append(log.last(), batch);
    }
    return log.last();
  }
}
