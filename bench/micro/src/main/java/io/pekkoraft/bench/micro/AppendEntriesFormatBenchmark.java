package io.pekkoraft.bench.micro;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import java.io.IOException;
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

/** Writes and reads an AppendEntries message in the format between nodes. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class AppendEntriesFormatBenchmark {
  private static final ObjectMapper FORMAT = RaftCbor.mapper();

  /** The number of entries; a heartbeat has none. */
  @Param({"0", "1", "64"})
  public int entries;

  private AppendEntries message;
  private byte[] bytes;

  @Setup
  public void prepare() throws IOException {
    message =
        new AppendEntries(
            PeerId.of("p1"),
            Entries.TERM,
            new LogPosition(Entries.TERM, LogIndex.of(1_000_000)),
            Entries.batch(entries),
            LogIndex.of(1_000_000),
            42,
            0);
    bytes = write();
  }

  @Benchmark
  public byte[] write() throws IOException {
    return FORMAT.writeValueAsBytes(message);
  }

  @Benchmark
  public AppendEntries read() throws IOException {
    return FORMAT.readValue(bytes, AppendEntries.class);
  }
}
