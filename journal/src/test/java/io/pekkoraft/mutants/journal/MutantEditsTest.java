package io.pekkoraft.mutants.journal;

/** Checks the edits of the journal module's mutants. */
class MutantEditsTest extends io.pekkoraft.mutants.MutantEditsTest {}
