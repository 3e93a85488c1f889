package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.ErrorView;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.server.exceptions.ExceptionHandler;
import io.micronaut.http.server.exceptions.response.Error;
import io.micronaut.http.server.exceptions.response.ErrorContext;
import io.micronaut.http.server.exceptions.response.ErrorResponseProcessor;
import jakarta.inject.Singleton;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps every error, ours and Micronaut's, to an {@link ErrorView}. */
final class RestErrorMapper {
    private RestErrorMapper() {}

    /** Maps an {@link ApiException} to the HTTP status of its kind. */
    @Singleton
    static final class OfApi implements ExceptionHandler<ApiException, HttpResponse<ErrorView>> {
        @Override
        @SuppressWarnings("rawtypes") // required by Micronaut's interface
        public HttpResponse<ErrorView> handle(HttpRequest request, ApiException exception) {
            return HttpResponse.<ErrorView>status(exception.httpStatus(), "").body(exception.view());
        }
    }

    /** Logs and audits a forbidden request, and answers 403. */
    @Singleton
    static final class OfForbidden implements ExceptionHandler<Forbidden, HttpResponse<ErrorView>> {
        private static final Logger LOG = LoggerFactory.getLogger(OfForbidden.class);

        private final Audit audit;

        OfForbidden(Audit audit) {
            this.audit = audit;
        }

        @Override
        @SuppressWarnings("rawtypes") // required by Micronaut's interface
        public HttpResponse<ErrorView> handle(HttpRequest request, Forbidden exception) {
            LOG.warn("{} from {}", exception.getMessage(), request.getRemoteAddress());
            audit.note(
                    new Deed(
                            RestAuthFilter.peerName(request),
                            "call API",
                            request.getMethodName() + " " + request.getPath(),
                            Deed.Result.REFUSED,
                            String.valueOf(exception.getMessage())),
                    RestAuthFilter.origin(request));
            return HttpResponse.<ErrorView>status(HttpStatus.FORBIDDEN).body(exception.toErrorView());
        }
    }

    /** Maps a malformed value in the request to 400. */
    @Singleton
    static final class OfFormat implements ExceptionHandler<FormatException, HttpResponse<ErrorView>> {
        @Override
        @SuppressWarnings("rawtypes") // required by Micronaut's interface
        public HttpResponse<ErrorView> handle(HttpRequest request, FormatException exception) {
            return HttpResponse.badRequest(
                    ApiException.usage(String.valueOf(exception.getMessage()), "Correct it and try again.")
                            .view());
        }
    }

    /** Maps the errors that Micronaut detects: an unknown path, invalid JSON, a missing parameter, an unexpected exception. */
    @Singleton
    static final class OfMicronaut implements ErrorResponseProcessor<ErrorView> {
        @Override
        public MutableHttpResponse<ErrorView> processResponse(ErrorContext context, MutableHttpResponse<?> base) {
            int status = base.code();
            String what = context.getErrors().stream().map(Error::getMessage).collect(Collectors.joining("; "));
            ApiException.Kind kind = switch (status) {
                case 404 -> ApiException.Kind.NOT_FOUND;
                case 503 -> ApiException.Kind.UNAVAILABLE;
                default -> status < 500 ? ApiException.Kind.USAGE : ApiException.Kind.FAILED;
            };
            String subject = context.getRequest().getMethodName() + " "
                    + context.getRequest().getPath();
            String advice = status < 500 ? "The API is described at /api/v1/openapi.yml." : "See this node's log.";
            String message = subject + ": " + (what.isEmpty() ? base.reason() : what);
            return base.contentType(MediaType.APPLICATION_JSON_TYPE)
                    .body(new ApiException(kind, message, advice).view());
        }
    }
}
