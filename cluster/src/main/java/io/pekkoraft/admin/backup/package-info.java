/**
 * The value types and exceptions for backups, restores and the archive, which is the continuous
 * backup for point-in-time recovery. The entry point for these operations is the class {@code
 * Backups}.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
