/**
 * The startup, readiness and liveness checks of a node, which correspond to the probes of
 * Kubernetes. {@code Health} runs a check and returns a report. Pekko Management can also run the
 * checks.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin.health;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
