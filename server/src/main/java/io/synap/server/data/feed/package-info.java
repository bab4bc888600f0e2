/**
 * The change feed: the changes of all shards in their order, read from any position that the operation log still has.
 * Clients read pages, subscribe, or watch keys. Reading order: {@code ChangeFeedEntry}, {@code ChangeFeedPosition},
 * {@code ChangeFeed}, {@code ChangeFeedLoop}, {@code ChangeFeedClientSubscription}. Across shard groups:
 * {@code ClusterFeedPosition}, {@code ClusterFeedPoller}, {@code ShardGroupFeedPoll}, {@code ChangeFeedRpcHandler}.
 */
@NullMarked
package io.synap.server.data.feed;

import org.jspecify.annotations.NullMarked;
