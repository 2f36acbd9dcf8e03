package io.pekkoraft.internal.core.common.pekko;

import java.nio.ByteBuffer;

/**
 * A Pekko serializer whose objects may already hold most of their serialized form. Pekko's {@code
 * toBinary} would have to copy those bytes into a new array. The embedded journal writes them to
 * its file from where they are.
 */
public interface ZeroCopySerializer {
  /**
   * Returns the bytes at the end of the object's serialized form that the object already holds. The
   * buffer may be empty, and its content must never change.
   */
  ByteBuffer tail(Object object);

  /** Returns the bytes that precede the {@link #tail} in the result of {@code toBinary}. */
  byte[] head(Object object);
}
