/**
 * The lowest layer of the library. It contains general utilities, such as file handling, digests
 * and dispatchers, and wrappers around internal classes of Pekko. It does not depend on the Raft
 * implementation.
 */
package io.pekkoraft.internal.core.common;
