/**
 * Value types, settings, events and errors of the library, and the types that an application
 * implements, such as {@code StateMachine}.
 *
 * <p>The entry points are in {@code io.pekkoraft.javadsl}.
 *
 * <p>May depend on the JDK, Typesafe Config, Pekko's actors and serialization, {@code
 * internal.common.util} and {@code internal.common.digest}.
 */
@NullMarked
package io.pekkoraft;

import org.jspecify.annotations.NullMarked;
