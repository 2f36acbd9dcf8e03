package io.pekkoraft.internal.core.common.util;

import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Distinguishes failures of a disk, a database or a network from other exceptions. An I/O error is
 * normally specific to one peer, whereas a failure that is caused by a command's content occurs on
 * every peer.
 *
 * <p>Many parsers throw an {@code IOException} for malformed input. The known types of such
 * exceptions, which {@link #INPUT_ERRORS} lists, do not count as I/O errors. The reason is that a
 * peer that fails to apply a command because of an I/O error retries the command, and applies no
 * later command in the meantime. Malformed input fails on every peer and in every retry, so if it
 * counted as an I/O error, one such command would stop the whole Raft group.
 *
 * <p>Exception classes are matched by their simple names, because their libraries may be absent or
 * shaded.
 */
final class IoErrors {
  private static final Set<String> IO_ERRORS =
      Set.of("IOException", "IOError", "RocksDBException", "SQLException", "TimeoutException");

  private static final Set<String> INPUT_ERRORS =
      Set.of(
          "JacksonException",
          "RoundTripException",
          "InvalidProtocolBufferException",
          "ObjectStreamException",
          "CharacterCodingException",
          "CharConversionException",
          "UTFDataFormatException",
          "MalformedURLException",
          "SQLDataException",
          "SQLIntegrityConstraintViolationException");

  private IoErrors() {}

  /** Returns true if {@code thrown} or one of its causes is an I/O error. */
  static boolean caused(Throwable thrown) {
    return ExceptionCauses.of(thrown).stream()
        .anyMatch(cause -> isOneOf(IO_ERRORS, cause) && !isOneOf(INPUT_ERRORS, cause));
  }

  private static boolean isOneOf(Set<String> names, Throwable thrown) {
    return Stream.<Class<?>>iterate(thrown.getClass(), Objects::nonNull, Class::getSuperclass)
        .map(Class::getSimpleName)
        .anyMatch(names::contains);
  }
}
