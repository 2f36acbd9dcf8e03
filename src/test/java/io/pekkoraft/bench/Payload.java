package io.pekkoraft.bench;

import io.pekkoraft.Command;
import org.apache.pekko.serialization.JSerializer;

/** A command that is serialized as its bytes. */
record Payload(byte[] bytes) implements Command<Long> {
  static final Payload OF_256_BYTES = new Payload(new byte[256]);

  /** {@code bench.conf} binds this serializer to {@link Payload}. */
  static final class Serializer extends JSerializer {
    @Override
    public int identifier() {
      return 1_047_001;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object payload) {
      return ((Payload) payload).bytes();
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      return new Payload(bytes);
    }
  }
}
