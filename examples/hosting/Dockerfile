FROM node:22-slim
COPY sutra-engine-*.tgz /tmp/
RUN npm install --global /tmp/sutra-engine-*.tgz && npm cache clean --force
USER 1000
ENV SUTRA_HTTP_HOST=0.0.0.0
EXPOSE 8080
ENTRYPOINT ["sutra"]
CMD ["serve"]
