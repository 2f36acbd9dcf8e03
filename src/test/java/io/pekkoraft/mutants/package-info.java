/**
 * Mutation tests, which show that the simulation detects mistakes in the implementation.
 *
 * <p>A mutant is an edit of the main source that breaks one rule of the Raft paper, the thesis or
 * this library. Each mutant names a scenario, a simulated test scenario that must fail with the
 * edit.
 *
 * <p>Depends on the simulator in {@code io.pekkoraft.testkit}.
 */
package io.pekkoraft.mutants;
