/** The JSON handlers of partitioned topics and exclusive consumer groups. */
@NullMarked
package io.synap.server.data.topic.json;

import org.jspecify.annotations.NullMarked;
