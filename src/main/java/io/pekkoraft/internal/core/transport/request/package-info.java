/** Carries client requests to other nodes, and their replies back (thesis §6.2). */
package io.pekkoraft.internal.core.transport.request;
