/**
 * The change feed: the changes of all shards in their order, read from the operation log, from any position that the
 * log still has. Reading order: {@code ChangeFeedEntry}, {@code ChangeFeedPosition}, {@code ChangeFeed},
 * {@code ChangeFeedLoop}.
 */
@NullMarked
package io.synap.server.data.feed;

import org.jspecify.annotations.NullMarked;
