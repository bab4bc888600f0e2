/** Fits results into a language model's token budget: token estimates, detail tiers and truncation. */
@NullMarked
package io.synap.extension.tokenbudget;

import org.jspecify.annotations.NullMarked;
