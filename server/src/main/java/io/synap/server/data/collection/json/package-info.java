/** Collections, scripts and transactions by name. The handlers of the Redis protocol do the work. */
@NullMarked
package io.synap.server.data.collection.json;

import org.jspecify.annotations.NullMarked;
