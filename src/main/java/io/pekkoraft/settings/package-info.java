/**
 * For an application that configures a group in code: {@code RaftSettings} and its parts. Most
 * applications use {@code application.conf} instead.
 */
@NullMarked
package io.pekkoraft.settings;

import org.jspecify.annotations.NullMarked;
