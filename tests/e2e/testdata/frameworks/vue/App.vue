<script setup>
import {Herald} from 'herald-client';
import 'herald-client/inbox';
import 'herald-client/preferences';
import {onUnmounted, ref} from 'vue';

const query = new URLSearchParams(location.search);
const herald = new Herald(query.get('gateway'), {token: query.get('token')});
onUnmounted(() => herald.close());
const lang = ref('en');
const events = ref('');
const renderers = {order: ({message}) => `An order: ${message.text}`};
</script>

<template>
  <herald-inbox :herald.prop="herald" :renderers.prop="renderers" :lang="lang" workspace="acme" push="off"
    @notificationclick="events = `click ${$event.detail.message.text}`"/>
  <herald-preferences :herald.prop="herald" :lang="lang" push="off"/>
  <button id="in-french" @click="lang = 'fr'">French</button>
  <p id="events">{{ events }}</p>
</template>
