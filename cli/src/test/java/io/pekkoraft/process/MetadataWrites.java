package io.pekkoraft.process;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.javadsl.RaftClient;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import metadata.Protocol.Outcome;
import metadata.Protocol.Range;
import metadata.Protocol.Status;
import metadata.Protocol.Transaction;

/** Writes numbered keys with incompressible values to the metadata service, and checks them. */
final class MetadataWrites {
  static final int VALUE_BYTES = 64 * 1024;
  static final int KEYS_PER_MIB = (1 << 20) / VALUE_BYTES;
  private static final String PREFIX = "/blobs/";

  /** The acknowledged revision of each key. */
  private final List<Long> revisions = new ArrayList<>();

  int count() {
    return revisions.size();
  }

  long lastRevision() {
    return revisions.getLast();
  }

  /** Writes one MiB, and runs {@code meanwhile} before it waits for the replies. */
  void addMebibyte(RaftClient client, Runnable meanwhile) throws Exception {
    var replies = new ArrayList<CompletionStage<Outcome>>();
    for (var number = count(); replies.size() < KEYS_PER_MIB; number++) {
      replies.add(client.propose(Transaction.put(PREFIX + number, value(number))));
    }
    meanwhile.run();
    for (var reply : replies) {
      var outcome = await(reply);
      assertThat(outcome.status()).isEqualTo(Status.APPLIED);
      revisions.add(outcome.revision());
    }
  }

  /** Forgets the writes after a backup that had {@code count} keys. */
  void truncate(int count) {
    revisions.subList(count, count()).clear();
  }

  /** Checks that the leader has exactly the acknowledged keys, values and revisions. */
  void check(RaftClient client) throws Exception {
    var found = new HashMap<Integer, Long>();
    for (var from = Optional.of(PREFIX); from.isPresent(); ) {
      var page = await(client.read(new Range(PREFIX, from.get())));
      for (var entry : page.entries()) {
        var number = Integer.parseInt(entry.key().substring(PREFIX.length()));
        assertThat(Arrays.equals(entry.value(), value(number))).as(entry.key()).isTrue();
        found.put(number, entry.revision());
      }
      from = page.next();
    }
    assertThat(found.size()).isEqualTo(count());
    for (var number = 0; number < count(); number++) {
      assertThat(found.get(number)).as("revision of %d", number).isEqualTo(revisions.get(number));
    }
  }

  private static byte[] value(int number) {
    var value = new byte[VALUE_BYTES];
    new SplittableRandom(number).nextBytes(value);
    return value;
  }
}
