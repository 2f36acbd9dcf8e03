/**
 * For administration: the values and errors of backups, restores and the archive. The entry point
 * is {@code RaftStore.backups()}.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
