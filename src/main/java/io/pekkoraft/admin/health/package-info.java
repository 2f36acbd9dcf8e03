/**
 * For the operator of a node: its startup, readiness and liveness checks, which correspond to the
 * probes of Kubernetes. {@code Health} runs them and returns a report; Pekko Management can run
 * them, too.
 */
@NullMarked
package io.pekkoraft.admin.health;

import org.jspecify.annotations.NullMarked;
