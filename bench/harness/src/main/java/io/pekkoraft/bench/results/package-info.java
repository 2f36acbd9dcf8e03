/** The measured values and how they are written: CSV, Markdown tables and plots. */
package io.pekkoraft.bench.results;
