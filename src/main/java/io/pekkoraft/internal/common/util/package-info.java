/**
 * Small utilities that several packages share: asking actors, dispatchers, calling the
 * application's code, reading settings, CBOR formats, and validating and escaping text. They
 * implement no part of the Raft algorithm.
 *
 * <p>May depend on {@code internal.common.pekko}, the JDK, Typesafe Config, Jackson and Pekko's
 * actors.
 */
package io.pekkoraft.internal.common.util;
