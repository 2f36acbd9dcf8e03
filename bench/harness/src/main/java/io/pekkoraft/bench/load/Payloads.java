package io.pekkoraft.bench.load;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** Creates the content of commands: a new array of random bytes for each command. Thread-safe. */
public final class Payloads implements Supplier<byte[]> {
  private final byte[] template;

  public Payloads(Workload workload) {
    template = new byte[workload.payloadBytes()];
    new SplittableRandom(1).nextBytes(template);
  }

  /** The first byte is 0, which distinguishes a payload from one of {@link JacksonCommands}. */
  @Override
  public byte[] get() {
    var payload = template.clone();
    ByteBuffer.wrap(payload).putLong(ThreadLocalRandom.current().nextLong() >>> Byte.SIZE);
    return payload;
  }
}
