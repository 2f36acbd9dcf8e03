/**
 * The startup, readiness and liveness checks of a node, which correspond to the probes of
 * Kubernetes. {@code Health} runs them and returns a report; Pekko Management can run them, too.
 *
 * <p>May depend on {@code internal.group} and the layers below it.
 */
@NullMarked
package io.pekkoraft.admin.health;

import org.jspecify.annotations.NullMarked;
