@NullMarked
package io.synap.server.data.notify;

import org.jspecify.annotations.NullMarked;
