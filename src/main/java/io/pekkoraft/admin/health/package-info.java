/**
 * For the operator of a node: its startup, readiness and liveness checks, which correspond to the
 * probes of Kubernetes. {@code Health} runs them and returns a report; Pekko Management can run
 * them, too.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.health;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
