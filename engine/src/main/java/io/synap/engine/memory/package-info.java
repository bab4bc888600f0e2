/**
 * Memory for stored data: it is mapped from the operating system and divided into pages, which all shards allocate from
 * one pool. A page is divided into blocks of one size class, or of mixed sizes.
 */
@NullMarked
package io.synap.engine.memory;

import org.jspecify.annotations.NullMarked;
