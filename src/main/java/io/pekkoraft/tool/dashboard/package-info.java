/**
 * The animated page of the key-value demo. It shows the peers of one group, their logs and the
 * messages between them, and can isolate a peer. It shares styles and scripts with the console.
 *
 * <p>May depend on the whole library. Only {@code io.pekkoraft.tool.demo} depends on this package.
 */
@NullMarked
package io.pekkoraft.tool.dashboard;

import org.jspecify.annotations.NullMarked;
