/** Transactions, which change several families all or not at all. */
@NullMarked
package io.synap.client.transaction;

import org.jspecify.annotations.NullMarked;
