@NullMarked
package io.synap.server.data.stream;

import org.jspecify.annotations.NullMarked;
