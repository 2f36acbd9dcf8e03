/**
 * Small utilities that several packages share: asking actors, dispatchers, calling the
 * application's code, reading settings, CBOR formats, and validating and escaping text. They
 * implement no part of the Raft algorithm.
 */
package io.pekkoraft.internal.core.common.util;
