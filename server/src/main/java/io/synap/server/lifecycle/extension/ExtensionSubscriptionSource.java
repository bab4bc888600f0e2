package io.synap.server.lifecycle.extension;

import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.value.RequestParameters;

/** A source of subscriptions to extension data, which is all stored in one shard. Confined to one event loop. */
interface ExtensionSubscriptionSource extends SubscriptionSource {
    @Override
    default long shards(RequestParameters arguments) {
        return 1L << ExtensionHost.EXTENSION_SHARD;
    }
}
