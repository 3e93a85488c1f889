package io.holdfast.node.console.dr;

/**
 * The first lines of a page.
 *
 * @param title the state, in a sentence
 * @param text what follows from it, or what to do
 */
public record Head(String title, String text) {}
