/**
 * The lowest layer of the library. It contains general utilities, such as file handling, digests
 * and dispatchers, and all uses of Pekko's internal classes. It does not depend on the Raft
 * implementation.
 */
package io.pekkoraft.internal.core.common;
