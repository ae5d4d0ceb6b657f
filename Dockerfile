# The image for deploy/compose and the Helm chart. Releases use deploy/image/build, which needs no container engine.
FROM golang:1.26.8 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -pgo cmd/deliverystat/release.pgo -ldflags="-s -w" -o /out/deliverystat ./cmd/deliverystat
RUN mkdir -p /out/writable/state /out/writable/tmp

# The binary contains the TLS roots and the time zones.
FROM scratch
COPY --from=build /out/deliverystat /usr/local/bin/deliverystat
COPY --from=build --chown=65532:65532 /out/writable/ /
ENV PATH=/usr/local/bin
USER 65532:65532
EXPOSE 8080 8081
ENTRYPOINT ["/usr/local/bin/deliverystat"]
