package io.holdfast.node.console.dr;

/**
 * The headline of a page.
 *
 * @param title the state, in a sentence
 * @param text what follows from it, or what to do
 */
public record PageHeadline(String title, String text) {}
