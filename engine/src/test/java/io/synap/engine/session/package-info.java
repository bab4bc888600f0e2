@NullMarked
package io.synap.engine.session;

import org.jspecify.annotations.NullMarked;
