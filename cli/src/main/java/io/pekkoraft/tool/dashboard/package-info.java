/**
 * The dashboard, which is the animated web page of the key-value demo. It shows the peers of one
 * Raft group, their logs and the messages between them, and can isolate a peer from the others. It
 * shares styles and scripts with the console, the library's web page for operating a cluster.
 *
 * <p>This package may depend on the whole library. Only {@code io.pekkoraft.tool.demo} depends on
 * this package.
 */
@NullMarked
package io.pekkoraft.tool.dashboard;

import org.jspecify.annotations.NullMarked;
