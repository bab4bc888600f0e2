/**
 * The operations on partitioned topics and exclusive consumer groups: {@code TopicService} and
 * {@code ExclusiveGroupService}. The handlers are in a subpackage, because the stream handlers use this package too.
 */
@NullMarked
package io.synap.server.data.topic;

import org.jspecify.annotations.NullMarked;
