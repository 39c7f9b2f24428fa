id: x18-strict-function-with-many-parameters
title: A strict function can have hundreds of parameters
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: n, type: INTEGER, path: $.n}
    - {name: last, type: INTEGER, path: $.last}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"n":2,"last":40}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"n":2}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"last":40}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE FUNCTION ends(
    p001 INT, p002 INT, p003 INT, p004 INT, p005 INT, p006 INT, p007 INT, p008 INT, p009 INT, p010 INT, p011 INT, p012 INT, p013 INT, p014 INT, p015 INT,
    p016 INT, p017 INT, p018 INT, p019 INT, p020 INT, p021 INT, p022 INT, p023 INT, p024 INT, p025 INT, p026 INT, p027 INT, p028 INT, p029 INT, p030 INT,
    p031 INT, p032 INT, p033 INT, p034 INT, p035 INT, p036 INT, p037 INT, p038 INT, p039 INT, p040 INT, p041 INT, p042 INT, p043 INT, p044 INT, p045 INT,
    p046 INT, p047 INT, p048 INT, p049 INT, p050 INT, p051 INT, p052 INT, p053 INT, p054 INT, p055 INT, p056 INT, p057 INT, p058 INT, p059 INT, p060 INT,
    p061 INT, p062 INT, p063 INT, p064 INT, p065 INT, p066 INT, p067 INT, p068 INT, p069 INT, p070 INT, p071 INT, p072 INT, p073 INT, p074 INT, p075 INT,
    p076 INT, p077 INT, p078 INT, p079 INT, p080 INT, p081 INT, p082 INT, p083 INT, p084 INT, p085 INT, p086 INT, p087 INT, p088 INT, p089 INT, p090 INT,
    p091 INT, p092 INT, p093 INT, p094 INT, p095 INT, p096 INT, p097 INT, p098 INT, p099 INT, p100 INT, p101 INT, p102 INT, p103 INT, p104 INT, p105 INT,
    p106 INT, p107 INT, p108 INT, p109 INT, p110 INT, p111 INT, p112 INT, p113 INT, p114 INT, p115 INT, p116 INT, p117 INT, p118 INT, p119 INT, p120 INT,
    p121 INT, p122 INT, p123 INT, p124 INT, p125 INT, p126 INT, p127 INT, p128 INT, p129 INT, p130 INT, p131 INT, p132 INT, p133 INT, p134 INT, p135 INT,
    p136 INT, p137 INT, p138 INT, p139 INT, p140 INT, p141 INT, p142 INT, p143 INT, p144 INT, p145 INT, p146 INT, p147 INT, p148 INT, p149 INT, p150 INT,
    p151 INT, p152 INT, p153 INT, p154 INT, p155 INT, p156 INT, p157 INT, p158 INT, p159 INT, p160 INT, p161 INT, p162 INT, p163 INT, p164 INT, p165 INT,
    p166 INT, p167 INT, p168 INT, p169 INT, p170 INT, p171 INT, p172 INT, p173 INT, p174 INT, p175 INT, p176 INT, p177 INT, p178 INT, p179 INT, p180 INT,
    p181 INT, p182 INT, p183 INT, p184 INT, p185 INT, p186 INT, p187 INT, p188 INT, p189 INT, p190 INT, p191 INT, p192 INT, p193 INT, p194 INT, p195 INT,
    p196 INT, p197 INT, p198 INT, p199 INT, p200 INT, p201 INT, p202 INT, p203 INT, p204 INT, p205 INT, p206 INT, p207 INT, p208 INT, p209 INT, p210 INT,
    p211 INT, p212 INT, p213 INT, p214 INT, p215 INT, p216 INT, p217 INT, p218 INT, p219 INT, p220 INT, p221 INT, p222 INT, p223 INT, p224 INT, p225 INT,
    p226 INT, p227 INT, p228 INT, p229 INT, p230 INT, p231 INT, p232 INT, p233 INT, p234 INT, p235 INT, p236 INT, p237 INT, p238 INT, p239 INT, p240 INT,
    p241 INT, p242 INT, p243 INT, p244 INT, p245 INT, p246 INT, p247 INT, p248 INT, p249 INT, p250 INT, p251 INT, p252 INT, p253 INT, p254 INT, p255 INT,
    p256 INT, p257 INT, p258 INT, p259 INT, p260 INT, p261 INT, p262 INT, p263 INT, p264 INT, p265 INT, p266 INT, p267 INT, p268 INT, p269 INT, p270 INT,
    p271 INT, p272 INT, p273 INT, p274 INT, p275 INT, p276 INT, p277 INT, p278 INT, p279 INT, p280 INT, p281 INT, p282 INT, p283 INT, p284 INT, p285 INT,
    p286 INT, p287 INT, p288 INT, p289 INT, p290 INT, p291 INT, p292 INT, p293 INT, p294 INT, p295 INT, p296 INT, p297 INT, p298 INT, p299 INT, p300 INT,
    p301 INT, p302 INT, p303 INT, p304 INT, p305 INT, p306 INT, p307 INT, p308 INT, p309 INT, p310 INT, p311 INT, p312 INT, p313 INT, p314 INT, p315 INT,
    p316 INT, p317 INT, p318 INT, p319 INT, p320 INT, p321 INT, p322 INT, p323 INT, p324 INT, p325 INT, p326 INT, p327 INT, p328 INT, p329 INT, p330 INT,
    p331 INT, p332 INT, p333 INT, p334 INT, p335 INT, p336 INT, p337 INT, p338 INT, p339 INT, p340 INT, p341 INT, p342 INT, p343 INT, p344 INT, p345 INT,
    p346 INT, p347 INT, p348 INT, p349 INT, p350 INT, p351 INT, p352 INT, p353 INT, p354 INT, p355 INT, p356 INT, p357 INT, p358 INT, p359 INT, p360 INT,
    p361 INT, p362 INT, p363 INT, p364 INT, p365 INT, p366 INT, p367 INT, p368 INT, p369 INT, p370 INT, p371 INT, p372 INT, p373 INT, p374 INT, p375 INT,
    p376 INT, p377 INT, p378 INT, p379 INT, p380 INT, p381 INT, p382 INT, p383 INT, p384 INT, p385 INT, p386 INT, p387 INT, p388 INT, p389 INT, p390 INT,
    p391 INT, p392 INT, p393 INT, p394 INT, p395 INT, p396 INT, p397 INT, p398 INT, p399 INT, p400 INT, p401 INT, p402 INT, p403 INT, p404 INT, p405 INT,
    p406 INT, p407 INT, p408 INT, p409 INT, p410 INT, p411 INT, p412 INT, p413 INT, p414 INT, p415 INT, p416 INT, p417 INT, p418 INT, p419 INT, p420 INT,
    p421 INT, p422 INT, p423 INT, p424 INT, p425 INT, p426 INT, p427 INT, p428 INT, p429 INT, p430 INT, p431 INT, p432 INT, p433 INT, p434 INT, p435 INT,
    p436 INT, p437 INT, p438 INT, p439 INT, p440 INT, p441 INT, p442 INT, p443 INT, p444 INT, p445 INT, p446 INT, p447 INT, p448 INT, p449 INT, p450 INT,
    p451 INT, p452 INT, p453 INT, p454 INT, p455 INT, p456 INT, p457 INT, p458 INT, p459 INT, p460 INT, p461 INT, p462 INT, p463 INT, p464 INT, p465 INT,
    p466 INT, p467 INT, p468 INT, p469 INT, p470 INT, p471 INT, p472 INT, p473 INT, p474 INT, p475 INT, p476 INT, p477 INT, p478 INT, p479 INT, p480 INT,
    p481 INT, p482 INT, p483 INT, p484 INT, p485 INT, p486 INT, p487 INT, p488 INT, p489 INT, p490 INT, p491 INT, p492 INT, p493 INT, p494 INT, p495 INT,
    p496 INT, p497 INT, p498 INT, p499 INT, p500 INT, p501 INT, p502 INT, p503 INT, p504 INT, p505 INT, p506 INT, p507 INT, p508 INT, p509 INT, p510 INT,
    p511 INT, p512 INT, p513 INT, p514 INT, p515 INT, p516 INT, p517 INT, p518 INT, p519 INT, p520 INT, p521 INT, p522 INT, p523 INT, p524 INT, p525 INT,
    p526 INT, p527 INT, p528 INT, p529 INT, p530 INT, p531 INT, p532 INT, p533 INT, p534 INT, p535 INT, p536 INT, p537 INT, p538 INT, p539 INT, p540 INT
  ) RETURNS INTEGER CONTAINS SQL RETURNS NULL ON NULL INPUT RETURN p001 + p540;
  CREATE OR REPLACE STREAM "SUMS" ("sum" INTEGER);
  CREATE OR REPLACE PUMP "ADD" AS INSERT INTO "SUMS"
    SELECT STREAM ends(
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n",
      "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "n", "last"
    ) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    SUMS:
      order: exact
      rows:
        - {sum: 42}
        - {sum: null}
        - {sum: null}
  errors: []
why: >
  RETURNS NULL ON NULL INPUT checks each of the 540 arguments.
