package io.pekkoraft.mutants.cluster;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.Tag;

/** Runs the cluster module's mutants. */
@Tag("simulated")
@FullTier
class MutantTest extends io.pekkoraft.mutants.MutantTest {}
