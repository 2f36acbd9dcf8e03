/**
 * Carries client requests to other nodes, and their replies back (thesis §6.2).
 *
 * <p>May depend on {@code internal.transport} and what it depends on.
 */
package io.pekkoraft.internal.transport.request;
