package io.holdfast.node.rest;

import com.github.therapi.runtimejavadoc.Comment;
import com.github.therapi.runtimejavadoc.CommentElement;
import com.github.therapi.runtimejavadoc.CommentText;
import com.github.therapi.runtimejavadoc.InlineLink;
import com.github.therapi.runtimejavadoc.InlineTag;
import com.github.therapi.runtimejavadoc.InlineValue;
import com.github.therapi.runtimejavadoc.ParamJavadoc;
import com.github.therapi.runtimejavadoc.RuntimeJavadoc;
import io.micronaut.core.reflect.ReflectionUtils;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.stream.Collectors;

/** The API's Javadoc as Markdown; empty where there is none. */
final class JavadocText {
    private JavadocText() {}

    static String of(Class<?> type) {
        return of(RuntimeJavadoc.getJavadoc(type).getComment(), type);
    }

    static String of(RecordComponent field) {
        Class<?> record = field.getDeclaringRecord();
        return ofParameter(RuntimeJavadoc.getJavadoc(record).getRecordComponents(), field.getName(), record);
    }

    static String ofParameter(List<ParamJavadoc> parameters, String name, Class<?> owner) {
        return parameters.stream()
                .filter(parameter -> parameter.getName().equals(name))
                .map(parameter -> of(parameter.getComment(), owner))
                .collect(Collectors.joining());
    }

    /** @param owner the type in which the comment stands */
    static String of(Comment comment, Class<?> owner) {
        return comment.getElements().stream()
                .map(element -> of(element, owner))
                .collect(Collectors.joining())
                .replaceAll("\\s+", " ")
                .replace(" <p>", "\n\n")
                .strip();
    }

    private static String of(CommentElement element, Class<?> owner) {
        return switch (element) {
            case CommentText text -> text.getValue();
            case InlineTag code -> "`" + code.getValue().strip() + "`";
            case InlineLink link -> "`" + link.getLink().getLabel().replaceAll("^#", "") + "`";
            case InlineValue value -> constant(value.getValue().getReferencedMemberName(), owner);
            default -> "";
        };
    }

    private static String constant(String name, Class<?> owner) {
        return ReflectionUtils.findField(owner, name).isPresent()
                ? String.valueOf(ReflectionUtils.getField(owner, name, owner))
                : constant(name, owner.getEnclosingClass());
    }
}
