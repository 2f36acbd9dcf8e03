package io.pekkoraft.internal.raft.rules.snapshot;

import static io.pekkoraft.internal.raft.rules.snapshot.SampleSnapshots.chunkContent;
import static io.pekkoraft.internal.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.raft.rules.snapshot.SampleSnapshots.meta;
import static io.pekkoraft.internal.raft.rules.snapshot.SampleSnapshots.transfer;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Term;
import io.pekkoraft.internal.common.settings.SnapshotTransferLimits;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotReceiver.Attempt;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotReceiver.Step;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransferOverBadNetworkTest {
  @ParameterizedTest(name = "loss and duplication of {0} %")
  @DisplayName(
      "§7 a snapshot is installed intact although messages are lost, duplicated and delayed, and"
          + " disks fail")
  @ValueSource(ints = {0, 10, 40})
  void arrives(int faultPercent) {
    for (var seed = 0; seed < 300; seed++) {
      new Simulation(seed, faultPercent).run();
    }
  }

  /** One leader, one follower, and random faults that a seed determines. */
  private static final class Simulation {
    private static final int BLOCK_BYTES = 8;
    private static final int WINDOW_BYTES = 40;
    private final SplittableRandom random;
    private final int faultPercent;
    private final String description;
    private final List<Object> network = new ArrayList<>();
    private final Deque<SnapshotSender.ChunkRange> pendingReads = new ArrayDeque<>();
    private final Deque<Object> diskJobs = new ArrayDeque<>();
    private byte[] content;
    private SnapshotSender sender;
    private SnapshotReceiver receiver = new SnapshotReceiver(new AtomicLong()::incrementAndGet);
    private SnapshotMeta fileMeta;
    private ByteArrayOutputStream file = new ByteArrayOutputStream();
    private byte[] installedContent;
    private SnapshotMeta installedMeta;
    private long transfers;
    private long messages;

    private record Commit(Attempt attempt) {}

    Simulation(int seed, int faultPercent) {
      this.random = new SplittableRandom(seed);
      this.faultPercent = faultPercent;
      this.description = "seed " + seed + ", " + faultPercent + " %";
      takeSnapshot();
      beginTransfer();
    }

    private void takeSnapshot() {
      content = content(random.nextInt(400));
    }

    private void beginTransfer() {
      var meta = meta(10 + content.length, content);
      sender =
          new SnapshotSender(
              transfer(Term.of(2), ++transfers),
              meta,
              new SnapshotTransferLimits(10, WINDOW_BYTES, 3));
      pendingReads.clear();
    }

    void run() {
      for (var step = 0; step < 400; step++) {
        injectFault();
        step(faultPercent);
      }
      // Without further faults, the transfer must complete.
      for (var step = 0; !sender.isInstalled(); step++) {
        assertThat(step).as("steps, %s", description).isLessThan(20_000);
        step(0);
      }
      assertThat(installedContent).as(description).isEqualTo(content);
      assertThat(messages).as("messages, %s", description).isLessThan(8_000);
    }

    private void injectFault() {
      if (faultPercent == 0) {
        return;
      }
      switch (random.nextInt(150)) {
        case 0 -> crashFollower();
        case 1 -> beginTransfer();
        case 2 -> {
          takeSnapshot();
          beginTransfer();
        }
        case 3 -> failDisk();
        default -> {}
      }
    }

    /** Restarts the follower, whose file keeps only a random number of its first blocks. */
    private void crashFollower() {
      receiver = new SnapshotReceiver(new AtomicLong()::incrementAndGet);
      diskJobs.clear();
      var wholeBlockBytes = file.size() / BLOCK_BYTES * BLOCK_BYTES;
      file =
          fileOf(
              Arrays.copyOf(
                  file.toByteArray(),
                  random.nextInt(wholeBlockBytes / BLOCK_BYTES + 1) * BLOCK_BYTES));
    }

    private void failDisk() {
      if (diskJobs.peekFirst() instanceof Step.Write write) {
        diskJobs.removeFirst();
        file.reset();
        receiver.failed(write.attempt());
      }
    }

    private void step(int faultPercent) {
      switch (random.nextInt(8)) {
        case 0 -> sender.tick();
        case 1 -> sender.next().ifPresent(pendingReads::addLast);
        case 2 -> readAndSendChunk();
        case 3 -> runDiskJob();
        default -> deliver(faultPercent);
      }
    }

    private void readAndSendChunk() {
      var range = pendingReads.pollFirst();
      if (range != null && sender.isCurrent(range)) {
        send(
            SnapshotChunk.of(
                sender.meta(), range, chunkContent(content, range.offset(), range.size())));
      }
    }

    private void send(Object message) {
      messages++;
      network.add(message);
    }

    private void deliver(int faultPercent) {
      if (network.isEmpty()) {
        return;
      }
      var at = faultPercent == 0 ? 0 : random.nextInt(network.size());
      var message = random.nextInt(100) < faultPercent ? network.get(at) : network.remove(at);
      if (random.nextInt(100) < faultPercent) {
        network.remove(message);
      } else if (message instanceof SnapshotChunk chunk) {
        receive(chunk);
      } else if (message instanceof SnapshotAck ack) {
        sender.onAck(ack);
      }
    }

    private void receive(SnapshotChunk chunk) {
      if (installedMeta != null && installedMeta.equals(chunk.meta())) {
        send(SnapshotReceiver.replyInstalled(chunk));
        return;
      }
      var step = receiver.onChunk(chunk);
      if (step instanceof Step.Reply reply) {
        send(reply.ack());
      } else if (!(step instanceof Step.Ignore)) {
        diskJobs.addLast(step);
      }
      var bufferedBytes =
          diskJobs.stream()
              .mapToInt(job -> job instanceof Step.Write write ? write.content().size() : 0)
              .sum();
      assertThat(bufferedBytes)
          .as("bytes in memory, %s", description)
          .isLessThanOrEqualTo(2 * WINDOW_BYTES);
    }

    private void runDiskJob() {
      var job = diskJobs.pollFirst();
      if (job instanceof Step.Open open) {
        if (!open.meta().equals(fileMeta)) {
          file.reset();
          fileMeta = open.meta();
        }
        receiver.opened(open.attempt(), file.size()).ifPresent(this::send);
        commitIfComplete(open.attempt());
      } else if (job instanceof Step.Write write) {
        write(write);
      } else if (job instanceof Commit commit) {
        assertThat(Checksum.of(Bytes.wrap(file.toByteArray())))
            .as(description)
            .isEqualTo(fileMeta.checksum());
        installedContent = file.toByteArray();
        installedMeta = fileMeta;
        fileMeta = null;
        receiver.installed(commit.attempt()).ifPresent(this::send);
      }
    }

    private void write(Step.Write write) {
      if (file.size() != write.offset()) {
        // The file was emptied after this write was requested.
        return;
      }
      file.writeBytes(bytes(write.content()));
      receiver.written(write.attempt(), file.size()).ifPresent(this::send);
      commitIfComplete(write.attempt());
    }

    private void commitIfComplete(Attempt attempt) {
      if (receiver.isComplete()) {
        diskJobs.addLast(new Commit(attempt));
      }
    }

    private static byte[] bytes(Bytes content) {
      return Arrays.copyOfRange(
          content.array(), content.offset(), content.offset() + content.size());
    }

    private static ByteArrayOutputStream fileOf(byte[] content) {
      var file = new ByteArrayOutputStream();
      file.writeBytes(content);
      return file;
    }
  }
}
