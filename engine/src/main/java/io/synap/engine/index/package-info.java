/**
 * Indexes: by the order of two numbers ({@link io.synap.engine.index.OrderedIndex}), by rising numbers
 * ({@link io.synap.engine.index.PagedIndex}), by name ({@link io.synap.engine.index.NameTable}), by handle ({@link io.synap.engine.index.HandleTable}).
 */
@NullMarked
package io.synap.engine.index;

import org.jspecify.annotations.NullMarked;
