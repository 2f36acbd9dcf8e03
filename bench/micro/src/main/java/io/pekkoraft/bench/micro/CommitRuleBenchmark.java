package io.pekkoraft.bench.micro;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.replication.CommitRule;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Computes the commit index, as a leader does for each reply of a follower (§5.3, §5.4.2). */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class CommitRuleBenchmark {
  private static final int LOG_SIZE = 1000;

  /** The number of voters. */
  @Param({"3", "7"})
  public int voters;

  private final RaftLog log =
      new RaftLog(LogPosition.ORIGIN, EntryList.of(Entries.batch(LOG_SIZE).entries()));
  private final Map<PeerId, LogIndex> matched = new HashMap<>();
  private Configuration configuration;

  @Setup
  public void prepare() {
    for (var voter = 1; voter <= voters; voter++) {
      matched.put(PeerId.of("p" + voter), LogIndex.of(LOG_SIZE - voter));
    }
    configuration = Configuration.of(matched.keySet());
  }

  @Benchmark
  public LogIndex committable() {
    return CommitRule.committable(log, configuration, Entries.TERM, matched::get);
  }
}
