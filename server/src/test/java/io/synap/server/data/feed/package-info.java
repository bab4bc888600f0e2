@NullMarked
package io.synap.server.data.feed;

import org.jspecify.annotations.NullMarked;
