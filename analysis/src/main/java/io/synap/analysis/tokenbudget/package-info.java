/** Fits results into a language model's token budget: token estimates, detail tiers and truncation. */
@NullMarked
package io.synap.analysis.tokenbudget;

import org.jspecify.annotations.NullMarked;
