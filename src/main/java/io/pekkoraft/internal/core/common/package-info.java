/**
 * The lowest layer: files, digests, dispatchers, and all uses of Pekko's internal classes. It knows
 * nothing of Raft.
 */
package io.pekkoraft.internal.core.common;
