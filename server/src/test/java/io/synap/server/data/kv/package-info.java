@NullMarked
package io.synap.server.data.kv;

import org.jspecify.annotations.NullMarked;
