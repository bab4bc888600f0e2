/**
 * The commands on partitioned topics and exclusive consumer groups. Begin with {@link
 * io.synap.server.call.topic.TopicHandlerRegistry}.
 */
@NullMarked
package io.synap.server.call.topic;

import org.jspecify.annotations.NullMarked;
