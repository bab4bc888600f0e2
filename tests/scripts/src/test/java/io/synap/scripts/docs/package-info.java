/** Tests of the Markdown pages: their links, their code blocks, and what their examples print. */
@NullMarked
package io.synap.scripts.docs;

import org.jspecify.annotations.NullMarked;
