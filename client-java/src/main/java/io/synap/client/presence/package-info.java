/** Room presence: member lists, and join and leave events. */
@NullMarked
package io.synap.client.presence;

import org.jspecify.annotations.NullMarked;
