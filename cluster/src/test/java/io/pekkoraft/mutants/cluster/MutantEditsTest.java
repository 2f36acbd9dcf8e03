package io.pekkoraft.mutants.cluster;

/** Checks the edits of the cluster module's mutants. */
class MutantEditsTest extends io.pekkoraft.mutants.MutantEditsTest {}
