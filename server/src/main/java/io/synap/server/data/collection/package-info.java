/**
 * The RESP handlers of hashes, sets and lists, and what the handlers of all collections share. Start with
 * {@code RespCollectionFamily} and {@code CollectionAccessor}.
 */
@NullMarked
package io.synap.server.data.collection;

import org.jspecify.annotations.NullMarked;
