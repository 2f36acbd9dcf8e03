package io.pekkoraft.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * Creates the ids of one client's claims. Whoever knows an id can release the claim, so an id is a
 * public name followed by a secret. Queries and notifications, which every client can read, contain
 * only the name. The claims of release 0.4.0 have no secret.
 */
@NullMarked
final class ClaimIds {
  private static final char SEPARATOR = '#';
  private static final String SIMULATED_SCHEDULER = "io.pekkoraft.testkit.VirtualScheduler";

  private final String secret;
  private final UUID client;
  private final String prefix;

  /** Draws a secret for a client of the actor system at {@code address}. */
  ClaimIds(String address, RandomGenerator random) {
    var hex = HexFormat.of();
    this.secret = hex.toHexDigits(random.nextLong()) + hex.toHexDigits(random.nextLong());
    // A hash, because the name is public.
    this.client = UUID.nameUUIDFromBytes(secret.getBytes(UTF_8));
    this.prefix = address + "/" + client + "/";
  }

  /**
   * Returns the source of the secrets in an actor system. Only the test kit's simulation, whose
   * runs must be repeatable, gets the predictable generator that it seeds.
   */
  static RandomGenerator randomFor(Config config) {
    return config.getString("pekko.scheduler.implementation").equals(SIMULATED_SCHEDULER)
        ? ThreadLocalRandom.current()
        : new SecureRandom();
  }

  /** Returns the part of the names that differs from client to client. */
  UUID client() {
    return client;
  }

  String idOf(long number) {
    return prefix + number + SEPARATOR + secret;
  }

  boolean isOwn(String idOrName) {
    return idOrName.startsWith(prefix);
  }

  static String nameOf(String idOrName) {
    var end = idOrName.indexOf(SEPARATOR);
    return end < 0 ? idOrName : idOrName.substring(0, end);
  }
}
