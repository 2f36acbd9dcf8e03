/**
 * Makes, verifies and restores backups: see {@code Backups}.
 *
 * <p>May depend on {@code io.pekkoraft.backup} and {@code internal.admin.backup}.
 */
@NullMarked
package io.pekkoraft.backup.javadsl;

import org.jspecify.annotations.NullMarked;
