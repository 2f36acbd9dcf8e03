package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.DeterministicJdk.callUnsafe;
import static io.pekkoraft.testkit.DeterministicJdk.field;

import java.security.SecureRandom;
import java.security.SecureRandomSpi;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Makes {@link UUID#randomUUID} on simulated nodes depend only on the seed of the run. Code outside
 * the simulated nodes still receives secure random numbers.
 *
 * <p>Pekko stores a random writer UUID with each event, which changes the size of encoded digests
 * and compressed pages by a few bytes, and therefore the duration of a replica copy. Without this
 * class, the same seed would produce different runs.
 */
final class SeededUuids extends SecureRandomSpi {
  private static final Object GENERATOR = generatorOfUuids();
  private static final long SPI_OFFSET =
      (long) callUnsafe("objectFieldOffset", field(SecureRandom.class, "secureRandomSpi"));

  private final Object original = callUnsafe("getObject", GENERATOR, SPI_OFFSET);
  private final SecureRandom secure = new SecureRandom();
  private final SplittableRandom seeded;

  private SeededUuids(long seed) {
    this.seeded = new SplittableRandom(seed);
  }

  /** Replaces the JDK's source of UUIDs until {@link #uninstall}. */
  static SeededUuids install(long seed) {
    var uuids = new SeededUuids(seed);
    callUnsafe("putObjectVolatile", GENERATOR, SPI_OFFSET, uuids);
    return uuids;
  }

  void uninstall() {
    callUnsafe("putObjectVolatile", GENERATOR, SPI_OFFSET, original);
  }

  @Override
  protected void engineNextBytes(byte[] bytes) {
    (World.currentNode() == null ? secure : seeded).nextBytes(bytes);
  }

  @Override
  protected void engineSetSeed(byte[] seed) {
    secure.setSeed(seed);
  }

  @Override
  protected byte[] engineGenerateSeed(int length) {
    return secure.generateSeed(length);
  }

  private static Object generatorOfUuids() {
    try {
      var field = field(Class.forName("java.util.UUID$Holder"), "numberGenerator");
      return callUnsafe(
          "getObject",
          callUnsafe("staticFieldBase", field),
          callUnsafe("staticFieldOffset", field));
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("This JDK creates UUIDs in another way. Use JDK 25.", e);
    }
  }
}
