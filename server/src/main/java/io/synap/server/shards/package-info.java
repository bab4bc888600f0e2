/**
 * Several groups of nodes as one cluster. Each group agrees on its own operations and serves some of the shards; this package lets the
 * groups find each other, and moves shards between them.
 */
@NullMarked
package io.synap.server.shards;

import org.jspecify.annotations.NullMarked;
