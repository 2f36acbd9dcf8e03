/**
 * Value types and errors of backups. The entry point is in {@code io.pekkoraft.backup.javadsl}.
 *
 * <p>May depend on {@code io.pekkoraft} and {@code internal.common.util}.
 */
@NullMarked
package io.pekkoraft.backup;

import org.jspecify.annotations.NullMarked;
